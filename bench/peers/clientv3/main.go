// Command clientv3 benchmarks one etcd-compatible server with etcd's own Go client, and prints the
// results as JSON. Latencies are in ms.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"sort"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

var (
	endpoint    = flag.String("endpoint", "", "host:port")
	operation   = flag.String("operation", "put", "put, range or watch")
	connections = flag.Int("connections", 10, "clients, each with a connection of its own")
	inFlight    = flag.Int("in-flight", 100, "calls at the same time")
	watchers    = flag.Int("watchers", 1000, "watches of the prefix that is written to")
	pause       = flag.Duration("pause", 50*time.Millisecond, "between two writes for watchers")
	keys        = flag.Int("keys", 10000, "of this many")
	valueBytes  = flag.Int("value-bytes", 256, "size of each value")
	warmUp      = flag.Duration("warm-up", time.Second, "time before the measurement")
	measured    = flag.Duration("time", 3*time.Second, "time of the measurement")
)

// A prime step between key numbers, which spreads the calls over all keys.
const stride = 7919

func main() {
	flag.Parse()
	clients := make([]*clientv3.Client, *connections)
	for i := range clients {
		client, err := clientv3.New(clientv3.Config{
			Endpoints:   []string{*endpoint},
			DialTimeout: 10 * time.Second,
		})
		check(err)
		defer client.Close()
		clients[i] = client
	}
	if *operation == "watch" {
		report(watch(clients))
	} else {
		report(load(clients, windowFromNow()))
	}
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// window is the measurement interval, which follows the warm-up.
type window struct{ begin, end time.Time }

func windowFromNow() window {
	begin := time.Now().Add(*warmUp)
	return window{begin, begin.Add(*measured)}
}

func (w window) has(at time.Time) bool { return at.After(w.begin) && at.Before(w.end) }

// load runs `inFlight` workers that each make calls back to back, and returns the latencies.
func load(clients []*clientv3.Client, window window) []time.Duration {
	value := string(make([]byte, *valueBytes))
	return together(*inFlight, func(worker int) (samples []time.Duration) {
		client := clients[worker%len(clients)]
		for n := worker; ; n += *inFlight {
			key := fmt.Sprintf("bench/%08d", n*stride%*keys)
			started := time.Now()
			if started.After(window.end) {
				return samples
			}
			var err error
			if *operation == "put" {
				_, err = client.Put(context.Background(), key, value)
			} else {
				_, err = client.Get(context.Background(), key)
			}
			check(err)
			if now := time.Now(); window.has(now) {
				samples = append(samples, now.Sub(started))
			}
		}
	})
}

// watch writes at regular intervals once all watches are created, and measures the delay until each
// watcher receives each event. Warm-up writes carry no timestamp, so they are not measured.
func watch(clients []*clientv3.Client) []time.Duration {
	const prefix = "watched/"
	ctx, cancel := context.WithCancel(context.Background())
	var created sync.WaitGroup
	created.Add(*watchers)
	go func() {
		created.Wait()
		window := windowFromNow()
		for n := 0; time.Now().Before(window.end); n++ {
			value := ""
			if now := time.Now(); window.has(now) {
				value = now.Format(time.RFC3339Nano)
			}
			_, err := clients[0].Put(ctx, fmt.Sprintf("%s%d", prefix, n%10), value)
			check(err)
			time.Sleep(*pause)
		}
		// Wait for the last events, which are still in flight.
		time.Sleep(time.Second)
		cancel()
	}()
	return together(*watchers, func(watcher int) (samples []time.Duration) {
		client := clients[watcher%len(clients)]
		options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithCreatedNotify()}
		for response := range client.Watch(ctx, prefix, options...) {
			if response.Created {
				created.Done()
			}
			now := time.Now()
			for _, event := range response.Events {
				if len(event.Kv.Value) == 0 {
					continue
				}
				written, err := time.Parse(time.RFC3339Nano, string(event.Kv.Value))
				check(err)
				samples = append(samples, now.Sub(written))
			}
		}
		return samples
	})
}

// together runs the workers concurrently, and returns all their samples.
func together(workers int, work func(worker int) []time.Duration) []time.Duration {
	results := make(chan []time.Duration)
	for i := 0; i < workers; i++ {
		go func(i int) { results <- work(i) }(i)
	}
	var all []time.Duration
	for i := 0; i < workers; i++ {
		all = append(all, <-results...)
	}
	return all
}

func report(samples []time.Duration) {
	if len(samples) == 0 {
		check(fmt.Errorf("nothing was measured"))
	}
	sort.Slice(samples, func(i, j int) bool { return samples[i] < samples[j] })
	at := func(share float64) float64 {
		return samples[int(share*float64(len(samples)-1))].Seconds() * 1000
	}
	text, err := json.Marshal(map[string]float64{
		"perSecond": float64(len(samples)) / measured.Seconds(),
		"p50Ms":     at(0.5),
		"p90Ms":     at(0.9),
		"p99Ms":     at(0.99),
		"p999Ms":    at(0.999),
		"maxMs":     at(1),
	})
	check(err)
	fmt.Println(string(text))
}
