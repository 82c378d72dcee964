package nodecmd

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"rift/nemesis/cgroup"
)

var (
	manyKeys    = flag.Int("keys", 20_000_000, "how many keys BenchmarkManyKeys writes")
	randomKeys  = flag.Bool("random", false, "BenchmarkManyKeys writes in random order, not ascending")
	keysStorage = flag.String("storage", "lsm", "the node's storage in BenchmarkManyKeys")
)

const (
	keysMemory   = 1 << 30 // bytes that the node may use
	keysPerTxn   = 125
	keysWriters  = 8
	keysPatience = 30 * time.Minute
)

// BenchmarkManyKeys writes short keys to a node with 1 GiB of memory. It then has the node
// write a snapshot and a backup, kills it, starts it again, and checks what it has.
//
//	make manykeys KEYS_FLAGS='-keys 1000000 -random'
func BenchmarkManyKeys(b *testing.B) {
	if *manyKeys < 1 {
		b.Fatalf("keys: %d is less than 1", *manyKeys)
	}
	ctx, stop := signal.NotifyContext(b.Context(), os.Interrupt)
	defer stop()
	n := &limitedNode{B: b, ctx: ctx, dir: b.TempDir(), confine: memoryGroup(b)}
	n.step("start", n.start)
	n.step(fmt.Sprintf("write %d keys", *manyKeys), n.fill)
	n.step("write a snapshot", n.snapshot)
	n.step("send a backup", func() error { return n.call("GET", "/v1/backup", "", nil) })
	var before, after struct {
		Hash string `json:"state_hash"`
	}
	n.step("kill and restart", func() error {
		if err := n.call("GET", "/v1/status", "", &before); err != nil {
			return err
		}
		n.node.kill()
		return n.start()
	})
	n.step("count all keys", n.count)
	n.step("read 10000 keys", n.sample)
	if err := n.call("GET", "/v1/status", "", &after); err != nil || after != before {
		b.Errorf("the hash was %s, and is %s after the restart: %v", before.Hash, after.Hash, err)
	}
}

// memoryGroup returns a function that limits a process, with its cached files, to keysMemory.
func memoryGroup(b *testing.B) func(pid int) error {
	group, err := cgroup.Open(fmt.Sprint("/manykeys", os.Getpid()))
	if err == nil {
		err = group.Make()
	}
	if err == nil {
		b.Cleanup(func() {
			if err := group.Remove(context.Background()); err != nil {
				b.Error(err)
			}
		})
		err = group.SetMemoryLimit(keysMemory)
	}
	if err != nil {
		fmt.Printf("the memory is measured, but not limited: %v\n", err)
		return nil
	}
	return func(pid int) error { return group.Join(pid, cgroup.Memory) }
}

// A limitedNode is the node of BenchmarkManyKeys.
type limitedNode struct {
	*testing.B
	ctx     context.Context
	dir     string
	confine func(pid int) error
	node    *process
}

// step runs f, and prints its time and the peak memory of the node's process.
func (n *limitedNode) step(name string, f func() error) {
	began := time.Now()
	if err := f(); err != nil {
		n.Fatalf("%s: %v\n%s", name, err, n.node.errors.String())
	}
	peak := n.node.mostMemory()
	fmt.Printf("%-24s %7.1f s %6.0f MiB\n", name, time.Since(began).Seconds(), peak)
	if peak > keysMemory>>20 {
		n.Fatal("the node has used more than 1 GiB")
	}
}

func (n *limitedNode) start() error {
	how := launching{role: "program", patience: keysPatience, started: n.confine}
	n.node = how.launch(n.B, "-id", "n1", "-storage", *keysStorage, "-snapshot-interval", "5m", n.dir)
	n.node.must("GET", "/readyz", "")
	return nil
}

// call sends a request, and decodes the answer unless that is nil.
func (n *limitedNode) call(method, target, body string, answer any) error {
	r, err := http.NewRequestWithContext(n.ctx, method, "http://"+n.node.http+target, strings.NewReader(body))
	if err != nil {
		return err
	}
	response, err := keysClient.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(response.Body)
		return fmt.Errorf("%s %s: %s: %s", method, target, response.Status, text)
	}
	if answer != nil {
		return json.NewDecoder(response.Body).Decode(answer)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}

var keysClient = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: keysWriters}}

// nthKey returns the i-th key, which has 16 bytes.
func nthKey(i int) string {
	n := uint64(i)
	if *randomKeys {
		n *= 0x9e3779b97f4a7c15 // odd, so no two are equal
	}
	return fmt.Sprintf("%016x", n)
}

func (n *limitedNode) fill() error {
	var txns atomic.Int64
	next := func() int { return int(txns.Add(1)-1) * keysPerTxn }
	writers, ctx := errgroup.WithContext(n.ctx)
	for range keysWriters {
		writers.Go(func() error {
			for first := next(); first < *manyKeys && ctx.Err() == nil; first = next() {
				if first > 0 && first%1_000_000 == 0 {
					fmt.Printf("  %d million\n", first/1_000_000)
				}
				var puts []string
				for i := first; i < min(first+keysPerTxn, *manyKeys); i++ {
					puts = append(puts, fmt.Sprintf(`{"op":"put","key":"%s","value":"%08d"}`, nthKey(i), i))
				}
				if err := n.call("POST", "/v1/txn?timeout=1m", `{"then":[`+strings.Join(puts, ",")+"]}", nil); err != nil {
					return err
				}
			}
			return ctx.Err()
		})
	}
	return writers.Wait()
}

// snapshot returns once a snapshot has all keys.
func (n *limitedNode) snapshot() error {
	var before, now struct {
		Applied  uint64 `json:"applied_index"`
		Snapshot uint64 `json:"snapshot_index"`
	}
	err := n.call("GET", "/v1/status", "", &before)
	_ = n.call("POST", "/v1/snapshot?timeout=1m", "", &now) // it goes on after the timeout
	for deadline := time.Now().Add(keysPatience); err == nil && now.Snapshot < before.Applied; {
		if time.Sleep(time.Second); time.Now().After(deadline) {
			return fmt.Errorf("there is none after %s", keysPatience)
		}
		err = n.call("GET", "/v1/status", "", &now)
	}
	return err
}

func (n *limitedNode) count() error {
	var answer struct{ Count int }
	err := n.call("GET", "/v1/kv?count-only=true&timeout=1m", "", &answer)
	if err == nil && answer.Count != *manyKeys {
		return fmt.Errorf("there are %d", answer.Count)
	}
	return err
}

func (n *limitedNode) sample() error {
	for k := range 10_000 {
		i := k * *manyKeys / 10_000
		var item struct{ Value string }
		if err := n.call("GET", "/v1/kv/"+nthKey(i), "", &item); err != nil {
			return err
		}
		if item.Value != fmt.Sprintf("%08d", i) {
			return fmt.Errorf("key number %d holds %q", i, item.Value)
		}
	}
	return nil
}
