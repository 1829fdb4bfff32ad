// Loads a cluster through one client of etcd that knows all members, and counts what its
// application notices. ClientFaultRun.java runs it.
//
//	client_load SECONDS PREFIX URL...
//
// The program prints "begun" before its first call, and "ended" after its last one. It then waits
// for the end of its input, which says that the fault is over, and prints the counts as JSON.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	callsPerSecond = 100
	valueBytes     = 2000
	callTimeout    = 5 * time.Second
	streams        = 12 // There are this many watches, and as many leases.
	leaseSeconds   = 10
	silenceMax     = 10 * time.Second
	patience       = time.Minute
)

type counts struct {
	FailedCalls   int            `json:"failedCalls"`
	SilentWatches int            `json:"silentWatches"`
	LostLeases    int            `json:"lostLeases"`
	AppliedTwice  int            `json:"appliedTwice"`
	Errors        map[string]int `json:"errors"`
}

type load struct {
	client *clientv3.Client
	prefix string
	lock   sync.Mutex
	counts counts
}

func main() {
	if len(os.Args) < 4 {
		log.Fatal("usage: client_load SECONDS PREFIX URL...")
	}
	seconds, err := strconv.Atoi(os.Args[1])
	check(err)
	client, err := clientv3.New(clientv3.Config{
		Endpoints:            os.Args[3:],
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: callTimeout,
	})
	check(err)
	l := &load{client: client, prefix: os.Args[2], counts: counts{Errors: map[string]int{}}}
	l.awaitAllMembers()

	// The client gives each new stream to the next member, so each member gets a third of them.
	var observers []func(end <-chan struct{})
	for i := 0; i < streams; i++ {
		observers = append(observers, l.openWatch())
	}
	for i := 0; i < streams; i++ {
		observers = append(observers, l.openLease())
	}
	fmt.Println("begun")
	var running sync.WaitGroup
	end := make(chan struct{})
	for _, observe := range observers {
		observe := observe
		spawn(&running, func() { observe(end) })
	}
	begun := time.Now()
	for i := 0; i < seconds*callsPerSecond; i++ {
		time.Sleep(time.Until(begun.Add(time.Duration(i) * time.Second / callsPerSecond)))
		key := l.prefix + strconv.Itoa(i)
		spawn(&running, func() { l.call(key) })
	}
	close(end)
	running.Wait()
	fmt.Println("ended")

	// A member may hold a write until the fault is over, and pass it on then.
	_, err = io.Copy(io.Discard, os.Stdin)
	check(err)
	l.countAppliedTwice()
	check(json.NewEncoder(os.Stdout).Encode(l.counts))
}

func (l *load) awaitAllMembers() {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for seen := map[uint64]bool{}; len(seen) < len(l.client.Endpoints()); {
		response, err := l.client.Get(ctx, l.prefix)
		check(err)
		seen[response.Header.MemberId] = true
	}
}

// The choice is random, because taking turns could fall in step with the client's round robin.
func (l *load) call(key string) {
	operation := clientv3.OpGet(key)
	if rand.Intn(2) == 0 {
		operation = clientv3.OpPut(key, strings.Repeat("v", valueBytes))
	}
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	if _, err := l.client.Do(ctx, operation); err != nil {
		l.lock.Lock()
		defer l.lock.Unlock()
		l.counts.FailedCalls++
		l.counts.Errors[err.Error()]++
	}
}

// Opens a watch on its own stream. It counts as silent if it ends, or goes without events for long.
func (l *load) openWatch() func(end <-chan struct{}) {
	events := clientv3.NewWatcher(l.client).Watch(
		context.Background(), l.prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	if first := <-events; !first.Created {
		log.Fatal("a watch was not created: ", first.Err())
	}
	return func(end <-chan struct{}) {
		for last, isOpen := time.Now(), true; isOpen && time.Since(last) < silenceMax; {
			var response clientv3.WatchResponse
			select {
			case <-end:
				return
			case <-time.After(time.Until(last.Add(silenceMax))):
			case response, isOpen = <-events:
				if len(response.Events) > 0 {
					last = time.Now()
				}
			}
		}
		l.increment(&l.counts.SilentWatches)
	}
}

// Keeps a lease alive on its own stream. It counts as lost when the client gives it up.
func (l *load) openLease() func(end <-chan struct{}) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	leases := clientv3.NewLease(l.client)
	lease, err := leases.Grant(ctx, leaseSeconds)
	check(err)
	renewals, err := leases.KeepAlive(context.Background(), lease.ID)
	check(err)
	if <-renewals == nil {
		log.Fatal("a new lease was not renewed")
	}
	return func(end <-chan struct{}) {
		for isOpen := true; isOpen; {
			select {
			case <-end:
				return
			case _, isOpen = <-renewals:
			}
		}
		l.increment(&l.counts.LostLeases)
	}
}

// No key gets a second put, so a second version comes from a repeated call.
func (l *load) countAppliedTwice() {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	stored, err := l.client.Get(ctx, l.prefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
	check(err)
	for _, key := range stored.Kvs {
		if key.Version > 1 {
			l.counts.AppliedTwice++
			l.counts.Errors[fmt.Sprintf("%s was written at the revisions %d and %d",
				key.Key, key.CreateRevision, key.ModRevision)]++
		}
	}
}

func (l *load) increment(count *int) {
	l.lock.Lock()
	defer l.lock.Unlock()
	*count++
}

func spawn(running *sync.WaitGroup, task func()) {
	running.Add(1)
	go func() {
		defer running.Done()
		task()
	}()
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
