package main

import (
	"context"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

const (
	rivals = 4
	// The session TTL, longer than any outage that a leader failure causes.
	sessionSeconds = 30
	counterKey     = "counter"
)

// checkLocks has several sessions increment a counter under one lock. It checks that the lock never
// has two holders, and that no increment is lost.
func (j *checker) checkLocks() {
	var holders, counted int32
	j.rivals("a lock", func(session *concurrency.Session, _ string) {
		mutex := concurrency.NewMutex(session, "locks/job")
		if !j.insist("a lock", mutex.Lock) {
			return
		}
		if atomic.AddInt32(&holders, 1) != 1 {
			j.fault("a lock was held twice")
		}
		if j.count(mutex) {
			atomic.AddInt32(&counted, 1)
		}
		atomic.AddInt32(&holders, -1)
		j.insist("to unlock", mutex.Unlock)
	})
	value, _ := j.counter()
	if value != int(counted) {
		j.fault("%d steps under a lock have counted to %d", counted, value)
	}
	j.figure("locks", counted)
}

// rivals calls work repeatedly in several concurrent sessions until the run ends.
func (j *checker) rivals(what string, work func(session *concurrency.Session, name string)) {
	checks := make([]func(), rivals)
	for i := range checks {
		name := fmt.Sprintf("rival %d", i)
		checks[i] = func() {
			var session *concurrency.Session
			opened := j.insist("a session for "+what, func(context.Context) (err error) {
				session, err = concurrency.NewSession(j.client, concurrency.WithTTL(sessionSeconds))
				return err
			})
			if !opened {
				return
			}
			defer session.Close()
			for !j.isOver() {
				work(session, name)
			}
			select {
			case <-session.Done():
				j.fault("the session of %s for %s ended", name, what)
			default:
			}
		}
	}
	j.together(checks...)
}

// count increments the counter. The transaction compares the old value, so it is safe to retry.
func (j *checker) count(mutex *concurrency.Mutex) bool {
	value, ok := j.counter()
	if !ok {
		return false
	}
	next := strconv.Itoa(value + 1)
	isOld := clientv3.Compare(clientv3.Value(counterKey), "=", strconv.Itoa(value))
	if value == 0 {
		isOld = clientv3.Compare(clientv3.CreateRevision(counterKey), "=", 0)
	}
	isTriedAgain := false
	return j.insist("to count", func(ctx context.Context) error {
		response, err := j.client.Txn(ctx).
			If(mutex.IsOwner(), isOld).
			Then(clientv3.OpPut(counterKey, next)).
			Else(clientv3.OpGet(counterKey)).
			Commit()
		if err != nil {
			isTriedAgain = true
			return err
		}
		if response.Succeeded {
			return nil
		}
		kvs := response.Responses[0].GetResponseRange().Kvs
		if !isTriedAgain || len(kvs) != 1 || string(kvs[0].Value) != next {
			j.fault("the counter changed from %d under a lock: %v", value, kvs)
		}
		return nil
	})
}

func (j *checker) counter() (int, bool) {
	value := 0
	ok := j.insist("the counter", func(ctx context.Context) error {
		response, err := j.client.Get(ctx, counterKey)
		if err == nil && len(response.Kvs) == 1 {
			value, err = strconv.Atoi(string(response.Kvs[0].Value))
		}
		return err
	})
	return value, ok
}

// checkElections has several candidates campaign and resign repeatedly. It checks that only one
// leads at a time, and that an observer sees at least one leader.
func (j *checker) checkElections() {
	const name = "elections/boss"
	var leaders, terms int32
	ctx, cancel := context.WithCancel(context.Background())
	heard := make(chan int, 1)
	go func() { heard <- j.observe(ctx, name) }()
	j.rivals("an election", func(session *concurrency.Session, candidate string) {
		election := concurrency.NewElection(session, name)
		elected := j.insist("to be elected", func(ctx context.Context) error {
			return election.Campaign(ctx, candidate)
		})
		if !elected {
			return
		}
		if atomic.AddInt32(&leaders, 1) != 1 {
			j.fault("two candidates lead")
		}
		atomic.AddInt32(&terms, 1)
		j.insist("the leader", func(ctx context.Context) error {
			response, err := election.Leader(ctx)
			if err == nil && string(response.Kvs[0].Value) != candidate {
				j.fault("%s leads, and is told that %s does", candidate, response.Kvs[0].Value)
			}
			return err
		})
		atomic.AddInt32(&leaders, -1)
		j.insist("to resign", election.Resign)
	})
	cancel()
	if observed := <-heard; observed == 0 {
		j.fault("an observer heard of no leader")
	}
	j.figure("leaders", terms)
}

// observe returns the number of leader notifications received until ctx is canceled.
func (j *checker) observe(ctx context.Context, name string) int {
	session, err := concurrency.NewSession(j.client, concurrency.WithTTL(sessionSeconds))
	if err != nil {
		return 0
	}
	defer session.Close()
	heard := 0
	// Observe closes its channel when one of its calls fails, so restart it.
	for ctx.Err() == nil {
		for range concurrency.NewElection(session, name).Observe(ctx) {
			heard++
		}
		time.Sleep(retryPause)
	}
	return heard
}
