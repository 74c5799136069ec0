package main

import (
	"context"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	keptSeconds      = 6
	forgottenSeconds = 2
)

// checkLeases keeps one lease alive for the whole run, and lets other leases expire.
func (j *checker) checkLeases() {
	kept, ok := j.lease("leases/kept", keptSeconds)
	if !ok {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	renewals, err := j.client.KeepAlive(ctx, kept)
	if err != nil {
		j.fault("a lease is not kept alive: %v", err)
		return
	}
	renewed := make(chan int, 1)
	go func() {
		count := 0
		for range renewals {
			count++
		}
		renewed <- count
	}()
	for !j.isOver() {
		j.forgetLease()
	}
	if j.keys("leases/kept") != 1 {
		j.fault("a key went though its lease was kept alive")
	}
	cancel()
	j.figure("renewals", <-renewed)
}

func (j *checker) lease(key string, seconds int64) (clientv3.LeaseID, bool) {
	var lease *clientv3.LeaseGrantResponse
	granted := j.insist("to grant a lease", func(ctx context.Context) (err error) {
		lease, err = j.client.Grant(ctx, seconds)
		return err
	})
	if !granted {
		return 0, false
	}
	return lease.ID, j.insist("to put with a lease", func(ctx context.Context) error {
		_, err := j.client.Put(ctx, key, "x", clientv3.WithLease(lease.ID))
		return err
	})
}

// forgetLease grants a lease, never renews it, and checks that it expires, but not before its TTL.
func (j *checker) forgetLease() {
	const key = "leases/forgotten"
	begun := time.Now()
	if _, ok := j.lease(key, forgottenSeconds); !ok {
		return
	}
	until := begun.Add(patience)
	for j.keys(key) != 0 {
		if time.Now().After(until) {
			j.fault("a key outlived its lease")
			return
		}
		time.Sleep(retryPause)
	}
	if time.Since(begun) < forgottenSeconds*time.Second {
		j.fault("a lease ended too early")
	}
}

func (j *checker) keys(key string) int64 {
	count := int64(0)
	j.insist("to count keys", func(ctx context.Context) error {
		response, err := j.client.Get(ctx, key, clientv3.WithCountOnly())
		if err == nil {
			count = response.Count
		}
		return err
	})
	return count
}
