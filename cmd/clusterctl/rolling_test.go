package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"rift/harness/built"
	"rift/internal/base/sched"
)

// BenchmarkRollingRestart restarts three nodes in turn, while clients write over HTTP and gRPC.
// Each node has slow downloads, idle connections and stalled uploads when it is stopped. The
// benchmark reports the longest time that any one writer went without an acknowledgement. It fails
// if a node lacks an acknowledged write.
//
//	go test ./cmd/clusterctl -run '^$' -bench RollingRestart -benchtime 3x
func BenchmarkRollingRestart(b *testing.B) {
	c := newTestCluster(b, 3, built.Dir(b))
	c.mustRun(b, "start")
	for i := range 16 { // more than the buffers of a connection hold
		c.mustRun(b, "put", fmt.Sprint("large/", i), strings.Repeat("x", 1<<20))
	}
	ctx, cancel := context.WithCancel(b.Context())
	var writing sync.WaitGroup
	defer writing.Wait()
	defer cancel()
	writers := c.writers(b)
	for _, w := range writers {
		writing.Go(func() { w.run(ctx) })
	}
	leaders := 0
	for b.Loop() {
		for _, r := range c.replicas {
			if currentLeader(c.survey(ctx)) == r.alias {
				leaders++
			}
			disconnect := connectSlowClients(b, r)
			c.mustRun(b, "stop", r.alias)
			disconnect()
			c.mustRun(b, "start", r.alias)
		}
	}
	cancel()
	writing.Wait()

	var gap time.Duration
	var keys []string
	for _, w := range writers {
		b.Logf("%s: %d writes, %d errors, longest gap %s from %s", w.name, len(w.acknowledged), w.errors, w.gap, w.gapStart.Format(time.StampMilli))
		gap, keys = max(gap, w.gap), append(keys, w.acknowledged...)
	}
	lost := 0
	for _, r := range c.replicas {
		lost += c.countMissing(b, r, keys)
	}
	c.mustRun(b, "stop")
	if lost > 0 {
		b.Errorf("the nodes lack %d acknowledged writes", lost)
	}
	b.ReportMetric(gap.Seconds(), "s-longest-gap")
	b.ReportMetric(float64(len(keys)), "writes")
	b.ReportMetric(float64(lost), "lost")
	b.ReportMetric(float64(leaders), "leaders-stopped")
}

// mustRun runs a command that has to succeed.
func (c testCluster) mustRun(b *testing.B, args ...string) {
	b.Helper()
	var errOut strings.Builder
	if run(b.Context(), append([]string{"-c", c.path}, args...), io.Discard, &errOut) != exitDone {
		b.Fatalf("%s: %s", args[0], &errOut)
	}
}

// A writer writes one new key after another.
type writer struct {
	name string
	put  func(ctx context.Context, key string) error

	acknowledged []string
	errors       int
	gap          time.Duration // the longest time without an acknowledgement
	gapStart     time.Time
}

// writers returns two writers over gRPC, and for each node one over HTTP that tries it first.
func (c testCluster) writers(b *testing.B) []*writer {
	k, err := c.nodeClient()
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { k.Close() })
	all := []*writer{{name: "grpc", put: func(ctx context.Context, key string) error {
		_, err := k.Put(ctx, key, []byte(key))
		return err
	}}}
	all = append(all, c.etcdWriter(b))
	client := c.client(maxWait)
	for i, r := range c.replicas {
		order := slices.Concat(c.replicas[i:], c.replicas[:i])
		all = append(all, &writer{name: "http-" + r.alias, put: func(ctx context.Context, key string) error {
			_, err := client.ask(ctx, order, request{method: http.MethodPut, path: keyPath(key), body: key, changes: true})
			return err
		}})
	}
	return all
}

// etcdWriter returns a writer with etcd's official client.
func (c testCluster) etcdWriter(b *testing.B) *writer {
	var config clientv3.Config
	for _, r := range c.replicas {
		config.Endpoints = append(config.Endpoints, r.http)
	}
	k, err := clientv3.New(config)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { k.Close() })
	return &writer{name: "etcd", put: func(ctx context.Context, key string) error {
		_, err := k.Put(ctx, key, key)
		return err
	}}
}

func (w *writer) run(ctx context.Context) {
	last := time.Now()
	for i := 0; sched.Sleep(ctx, 5*time.Millisecond); i++ {
		key := fmt.Sprintf("written/%s/%d", w.name, i)
		err := w.put(ctx, key)
		if gap := time.Since(last); gap > w.gap {
			w.gap, w.gapStart = gap, last
		}
		if err == nil {
			w.acknowledged, last = append(w.acknowledged, key), time.Now()
		} else if ctx.Err() == nil {
			w.errors++
		}
	}
}

// connectSlowClients connects clients that send a request, or a part of one, and read 100 kB/s.
func connectSlowClients(b *testing.B, r replica) (disconnect func()) {
	ctx, cancel := context.WithCancel(b.Context())
	var reading sync.WaitGroup
	for _, client := range []struct {
		sends    string
		answered bool
	}{
		{"", false},
		{"GET /healthz HTTP/1.1\r\nHo", false},
		{"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n", true},
		{"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00", true}, // idle gRPC
		{"GET /v1/backup HTTP/1.1\r\nHost: localhost\r\n\r\n", true},
		{"GET /v1/watch?stream=true&progress=1s HTTP/1.1\r\nHost: localhost\r\n\r\n", true},
		{"PUT /v1/kv/stalled?timeout=1m HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 100\r\n\r\nabc", true},
	} {
		conn, err := net.Dial("tcp", r.http)
		if err != nil {
			b.Fatal(err)
		}
		context.AfterFunc(ctx, func() { conn.Close() })
		conn.SetDeadline(time.Now().Add(maxWait))
		buffer := make([]byte, 10_000)
		if _, err = io.WriteString(conn, client.sends); err == nil && client.answered {
			_, err = conn.Read(buffer)
		}
		if err != nil {
			b.Fatalf("%q: %v", client.sends, err)
		}
		reading.Go(func() {
			for err == nil && sched.Sleep(ctx, 100*time.Millisecond) {
				_, err = conn.Read(buffer)
			}
		})
	}
	return func() { cancel(); reading.Wait() }
}

// countMissing returns how many of the written keys a node lacks.
func (c testCluster) countMissing(b *testing.B, r replica, keys []string) (missing int) {
	list := request{method: http.MethodGet, path: "/v1/kv", query: url.Values{"prefix": {"written/"}}}
	body, err := c.client(maxWait).ask(b.Context(), []replica{r}, list)
	if err != nil {
		b.Fatal(err)
	}
	var answer struct{ Items []struct{ Key, Value string } }
	if err := json.Unmarshal(body, &answer); err != nil {
		b.Fatal(err)
	}
	stored := map[string]string{}
	for _, it := range answer.Items {
		stored[it.Key] = it.Value
	}
	for _, key := range keys {
		if stored[key] != key {
			missing++
		}
	}
	return missing
}
