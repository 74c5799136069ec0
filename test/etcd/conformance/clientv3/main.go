// Command clientv3 uses a cluster as a Go service uses etcd, while members stop and restart. It
// prints the failed checks as JSON.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	// The timeout of one attempt, the total time for retries, and the pause between attempts.
	callTimeout = 5 * time.Second
	patience    = 20 * time.Second
	retryPause  = 20 * time.Millisecond
	// Only this many failures are reported.
	maxFaults = 10
)

// checker holds the client and the results that all checks share.
type checker struct {
	client *clientv3.Client
	// When the checks stop making calls.
	end time.Time

	mutex   sync.Mutex
	faults  []string
	figures map[string]interface{}
}

func main() {
	endpoints := flag.String("endpoints", "", "host:port, separated by commas")
	duration := flag.Duration("time", 10*time.Second, "how long to go on")
	flag.Parse()
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   strings.Split(*endpoints, ","),
		DialTimeout: callTimeout,
	})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	defer client.Close()
	j := &checker{client: client, end: time.Now().Add(*duration), figures: map[string]interface{}{}}
	j.together(j.checkWrites, j.checkLocks, j.checkElections, j.checkLeases)
	j.report()
}

// together runs the checks concurrently, and waits for all of them.
func (j *checker) together(checks ...func()) {
	var all sync.WaitGroup
	for _, check := range checks {
		all.Add(1)
		go func(check func()) {
			defer all.Done()
			check()
		}(check)
	}
	all.Wait()
}

func (j *checker) report() {
	if j.faults == nil {
		j.faults = []string{}
	}
	j.figures["faults"] = j.faults
	text, _ := json.Marshal(j.figures)
	fmt.Println(string(text))
	if len(j.faults) > 0 {
		os.Exit(1)
	}
}

func (j *checker) isOver() bool { return time.Now().After(j.end) }

func (j *checker) fault(format string, values ...interface{}) {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	if len(j.faults) == maxFaults {
		return
	}
	j.faults = append(j.faults, fmt.Sprintf(format, values...))
}

func (j *checker) figure(name string, value interface{}) {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	j.figures[name] = value
}

// insist retries an idempotent call until it succeeds. After `patience` has elapsed, it records a
// failure and returns false.
func (j *checker) insist(what string, call func(ctx context.Context) error) bool {
	until := time.Now().Add(patience)
	for {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		err := call(ctx)
		cancel()
		if err == nil {
			return true
		}
		if time.Now().After(until) {
			j.fault("%s: %v", what, err)
			return false
		}
		time.Sleep(retryPause)
	}
}
