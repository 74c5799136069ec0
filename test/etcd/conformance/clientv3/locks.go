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
	// Longer than any pause that the end of a leader makes.
	sessionSeconds = 30
	counterKey     = "counter"
)

// checkLocks has several sessions count under one lock. Nobody else holds it meanwhile, and no step
// of the counter is lost.
func (j *judge) checkLocks() {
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

// rivals repeats the work in several sessions at the same time.
func (j *judge) rivals(what string, work func(session *concurrency.Session, name string)) {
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

// count adds one. Since the old value is compared, the transaction may be sent again.
func (j *judge) count(mutex *concurrency.Mutex) bool {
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

func (j *judge) counter() (int, bool) {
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

// checkElections has several candidates lead one after the other. An observer hears of them.
func (j *judge) checkElections() {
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

// observe returns how many leaders were heard of.
func (j *judge) observe(ctx context.Context, name string) int {
	session, err := concurrency.NewSession(j.client, concurrency.WithTTL(sessionSeconds))
	if err != nil {
		return 0
	}
	defer session.Close()
	heard := 0
	// The package ends an observation when a call of it fails.
	for ctx.Err() == nil {
		for range concurrency.NewElection(session, name).Observe(ctx) {
			heard++
		}
		time.Sleep(retryPause)
	}
	return heard
}
