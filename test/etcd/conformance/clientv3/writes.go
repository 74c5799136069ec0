package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	writers = 8
	prefix  = "writes/"
)

// change is a key with the revision that wrote it.
type change struct {
	key      string
	revision int64
}

// checkWrites puts each key once. It then checks that every acknowledged key is stored, and that a
// watch that was open throughout received the stored keys in revision order.
func (j *checker) checkWrites() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	watch := j.client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	if created := <-watch; !created.Created {
		j.fault("a watch was not created: %v", created.Err())
		return
	}
	acknowledged := j.writeAll()
	stored := j.stored()
	at := map[string]int64{}
	for _, one := range stored {
		at[one.key] = one.revision
	}
	lost := 0
	for _, one := range acknowledged {
		if at[one.key] != one.revision {
			lost++
		}
	}
	if lost > 0 {
		j.fault("%d of %d acknowledged writes are lost", lost, len(acknowledged))
	}
	j.figure("writes", len(acknowledged))
	j.compareWatch(watch, stored)
}

func (j *checker) writeAll() []change {
	var all sync.WaitGroup
	var mutex sync.Mutex
	var acknowledged []change
	last, longest := time.Now(), time.Duration(0)
	for writer := 0; writer < writers; writer++ {
		all.Add(1)
		go func(writer int) {
			defer all.Done()
			for n := 0; !j.isOver(); n++ {
				key := fmt.Sprintf("%s%d/%08d", prefix, writer, n)
				revision, err := j.putOnce(key)
				if err != nil {
					time.Sleep(retryPause)
					continue
				}
				mutex.Lock()
				acknowledged = append(acknowledged, change{key, revision})
				if pause := time.Since(last); pause > longest {
					longest = pause
				}
				last = time.Now()
				mutex.Unlock()
			}
		}(writer)
	}
	all.Wait()
	j.figure("longestPauseMs", longest.Milliseconds())
	return acknowledged
}

// putOnce writes without retrying, and returns the revision. After an error the outcome is unknown.
func (j *checker) putOnce(key string) (int64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	response, err := j.client.Put(ctx, key, key)
	if err != nil {
		return 0, err
	}
	return response.Header.Revision, nil
}

// stored returns all keys in the order in which they were written.
func (j *checker) stored() []change {
	var all []change
	j.insist("a range", func(ctx context.Context) error {
		sorted := clientv3.WithSort(clientv3.SortByModRevision, clientv3.SortAscend)
		response, err := j.client.Get(ctx, prefix, clientv3.WithPrefix(), sorted)
		if err != nil {
			return err
		}
		all = nil
		for _, kv := range response.Kvs {
			if kv.Version != 1 || string(kv.Value) != string(kv.Key) {
				j.fault("%s was written once, and has version %d", kv.Key, kv.Version)
			}
			all = append(all, change{string(kv.Key), kv.ModRevision})
		}
		return nil
	})
	return all
}

// compareWatch checks that the watch delivers one event for each stored key, in the same order.
func (j *checker) compareWatch(watch clientv3.WatchChan, stored []change) {
	timeout := time.After(patience)
	for seen := 0; seen < len(stored); {
		select {
		case response, isOpen := <-watch:
			if !isOpen || response.Err() != nil {
				j.fault("the watch ended after %d of %d keys: %v", seen, len(stored), response.Err())
				return
			}
			for _, event := range response.Events {
				got := change{string(event.Kv.Key), event.Kv.ModRevision}
				if seen >= len(stored) || got != stored[seen] {
					j.fault("event %d of the watch is %v, and not that of the key in its place", seen, got)
					return
				}
				seen++
			}
		case <-timeout:
			j.fault("the watch saw %d of %d keys", seen, len(stored))
			return
		}
	}
}
