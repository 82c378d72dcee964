package node

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
	"rift/node/internal/watch"
)

// Each scenario reports whether clients of a fresh cluster saw something that the store promises
// never to happen. It must show on a node with the bug, and never on a healthy one. Scenarios run
// in virtual time.
var scenarios = map[string]func(c *testCluster) bool{
	"stale-read": func(c *testCluster) bool {
		leader := c.leader()
		lost := c.others(leader)[0]
		c.must(leader, "PUT", "/v1/kv/x", "old")
		nodetest.Await(c.t, "the follower has the old value", func() bool { return c.call(lost, "GET", "/v1/kv/x?consistency=stale", "").value() == "old" })
		c.isolate(lost)
		c.must(leader, "PUT", "/v1/kv/x", "new")
		return c.call(lost, "GET", "/v1/kv/x?timeout=300ms", "").value() == "old"
	},

	"missed-write": func(c *testCluster) bool {
		leader := c.leader()
		for i := range 110 {
			c.must(leader, "PUT", fmt.Sprintf("/v1/kv/key%d", i), "value")
		}
		c.must(leader, "GET", "/v1/kv/key0", "") // it may have been deposed, and lag
		want := c.statusOf(leader)
		for _, id := range c.others(leader) {
			nodetest.Await(c.t, id+" has applied all", func() bool { return c.statusOf(id).AppliedIndex >= want.AppliedIndex })
			if c.statusOf(id).Revision != want.Revision {
				return true
			}
		}
		return false
	},

	"no-restart": func(c *testCluster) bool {
		id := c.others(c.leader())[0]
		c.crash(id)
		n, err := Start(c.configs[id], c.net.host(id), nodetest.Logger(c.t))
		if err == nil {
			c.nodes[id] = n
		}
		return err != nil
	},

	"stale-revision-read": func(c *testCluster) bool {
		return overtaken(c, func(revision uint64) string { return fmt.Sprintf("?consistency=serializable&revision=%d", revision) })
	},

	"unbounded-stale": func(c *testCluster) bool {
		return overtaken(c, func(uint64) string { return "?max-stale=10us" })
	},

	// One client writes a and then z, so no state has a newer z than a.
	"fuzzy-backup": func(c *testCluster) bool {
		leader, saved := c.leader(), make(chan string, 1)
		for i := 0; ; i++ {
			c.must(leader, "PUT", "/v1/kv/a", fmt.Sprintf("<a%d>", i))
			c.must(leader, "PUT", "/v1/kv/z", fmt.Sprintf("<z%d>", i))
			if i == 0 {
				go func() { saved <- string(c.call(leader, "GET", "/v1/backup", "").body) }()
			}
			select {
			case backup := <-saved:
				for ; i >= 0; i-- {
					if strings.Contains(backup, fmt.Sprintf("<z%d>", i)) {
						return !strings.Contains(backup, fmt.Sprintf("<a%d>", i))
					}
				}
				return false
			default:
			}
		}
	},

	"watch-gap": func(c *testCluster) bool {
		c.must(c.leader(), "PUT", "/v1/kv/x", "1")
		c.must(c.leader(), "PUT", "/v1/kv/x", "2")
		return eventsFrom(c, 1) < 2
	},

	"watch-replay": func(c *testCluster) bool {
		c.must(c.leader(), "PUT", "/v1/kv/x", "1")
		c.must(c.leader(), "PUT", "/v1/kv/x", "2")
		return eventsFrom(c, 2) > 1
	},

	"watch-hides-delete": func(c *testCluster) bool {
		for _, method := range []string{"PUT", "DELETE", "PUT"} {
			c.must(c.leader(), method, "/v1/kv/x", "")
		}
		return eventsFrom(c, 1) < 3
	},

	"torn-value": func(c *testCluster) bool {
		value := strings.Repeat("v", 5000)
		c.must(c.leader(), "PUT", "/v1/kv/x", value)
		return c.must(c.leader(), "GET", "/v1/kv/x", "").value() != value
	},

	"sticky-lease": func(c *testCluster) bool {
		return !outlivesLease(c, "x?lease=", "x")
	},

	"lease-leak": func(c *testCluster) bool {
		return outlivesLease(c, "a?lease=", "x?lease=")
	},

	"lost-renewal": func(c *testCluster) bool {
		leader := c.leader()
		lease := c.lease(leader, "50s")
		left := func() time.Duration {
			d, _ := time.ParseDuration(c.leaseNow(leader, lease).Left)
			return d
		}
		nodetest.Await(c.t, "a second has passed", func() bool { return left() < 49*time.Second })
		before := left()
		c.must(leader, "POST", "/v1/leases/"+lease+"/keepalive", "")
		return left() <= before
	},

	"denied-write": func(c *testCluster) bool {
		c.guard()
		root, ann := c.login("n1", "root"), c.login("n1", "ann")
		return c.as(ann, "n1", "PUT", "/v1/kv/x", "1") != "ok" && c.as(root, "n1", "GET", "/v1/kv/x", "") == "ok"
	},

	"dirty-read": func(c *testCluster) bool {
		leader := c.leader()
		c.isolate(leader)
		written := make(chan answer, 1)
		go func() { written <- c.call(leader, "PUT", "/v1/kv/x?timeout=1s&forward=false", "dirty") }()
		for {
			if c.call(leader, "GET", "/v1/kv/x?timeout=20ms", "").value() == "dirty" {
				<-written
				return c.item(c.leader(c.others(leader)...), "x").Value != "dirty"
			}
			select {
			case <-written:
				return false
			default:
			}
		}
	},

	"lost-ack": func(c *testCluster) bool {
		leader := c.leader()
		c.isolate(leader)
		acknowledged := c.call(leader, "PUT", "/v1/kv/x?timeout=1s&forward=false", "lost").status == 200
		next := c.leader(c.others(leader)...)
		return acknowledged && c.item(next, "x").Value != "lost"
	},

	"cas-race": func(c *testCluster) bool {
		leader := c.leader()
		for try := range 10 {
			key := fmt.Sprintf("/v1/kv/x%d", try)
			c.must(leader, "PUT", key, "0")
			var won atomic.Int32
			var all sync.WaitGroup
			for i := range 8 {
				all.Add(1)
				go func() {
					defer all.Done()
					if c.call(leader, "PUT", key+"?prev-value=0", fmt.Sprint(i+1)).status == 200 {
						won.Add(1)
					}
				}()
			}
			all.Wait()
			if won.Load() > 1 {
				return true
			}
		}
		return false
	},

	// Each of two transactions writes one key if the other is 0.
	"write-skew": func(c *testCluster) bool {
		return inPairs(c, `{"then":[{"op":"put","key":"a","value":"0"},{"op":"put","key":"b","value":"0"}]}`,
			`{"compare":[{"key":"a","value":"0"}],"then":[{"op":"put","key":"b","value":"1"}]}`,
			`{"compare":[{"key":"b","value":"0"}],"then":[{"op":"put","key":"a","value":"1"}]}`, "1", "1")
	},

	// Each of two transactions creates a key if the other's range is empty.
	"phantom": func(c *testCluster) bool {
		return inPairs(c, `{"then":[{"op":"delete","key":"a"},{"op":"delete","key":"b"}]}`,
			`{"compare":[{"key":"a","prefix":true,"revision":0}],"then":[{"op":"put","key":"b","value":"1"}]}`,
			`{"compare":[{"key":"b","prefix":true,"revision":0}],"then":[{"op":"put","key":"a","value":"1"}]}`, "1", "1")
	},

	"hung-read": func(c *testCluster) bool {
		lost := c.others(c.leader())[0]
		c.isolate(lost)
		nodetest.Await(c.t, "the follower has no leader", func() bool { return c.statusOf(lost).Leader.ID == "" })
		read := func() answer {
			return c.call(lost, "POST", "/v1/txn?timeout=100ms", `{"then":[{"op":"get","key":"x"}]}`)
		}
		read()
		return strings.Contains(read().body, "did not get its turn")
	},

	"lost-update": func(c *testCluster) bool {
		return inPairs(c, `{"then":[{"op":"put","key":"a","value":"0"},{"op":"put","key":"b","value":"[]"}]}`,
			`{"then":[{"op":"add","key":"a","value":"1"},{"op":"append","key":"b","value":"0"}]}`,
			`{"then":[{"op":"add","key":"a","value":"1"},{"op":"append","key":"b","value":"0"}]}`, "1", "[0]")
	},

	"dirty-abort": func(c *testCluster) bool {
		leader := c.leader()
		c.must(leader, "POST", "/v1/txn", `{"compare":[{"key":"a","exists":true}],"then":[{"op":"put","key":"a","value":"dirty"}]}`)
		c.call(leader, "POST", "/v1/txn", `{"then":[{"op":"put","key":"b","value":"dirty"},{"op":"append","key":"b","value":"1"}]}`)
		got := c.transact(leader, `{"then":[{"op":"get","key":"a"},{"op":"get","key":"b"}]}`)
		if got[0].Found != got[1].Found {
			c.t.Errorf("only one of two failed transactions left something: %+v", got)
		}
		return got[0].Found
	},

	// One client sets two keys to the same number, again and again, while others read both.
	"fractured-read": func(c *testCluster) bool {
		leader := c.leader()
		stop, done := make(chan struct{}), make(chan struct{})
		go func() {
			defer close(done)
			for i := 0; ; i++ {
				select {
				case <-stop:
					return
				default:
					c.call(leader, "POST", "/v1/txn", fmt.Sprintf(`{"then":[{"op":"put","key":"a","value":"%d"},{"op":"put","key":"b","value":"%[1]d"}]}`, i))
				}
			}
		}()
		defer func() { close(stop); <-done }()
		for try := range 50 {
			got := c.transact(c.ids[try%3], `{"then":[{"op":"get","key":"a"},{"op":"get","key":"b"}]}`)
			if got[0].Value != got[1].Value {
				return true
			}
		}
		return false
	},

	// All nodes are restarted while one, which has missed nothing so far, stays down. What is then
	// written is in terms that start over, below the last term in the log of the one that stayed
	// down.
	"forget-vote": func(c *testCluster) bool {
		for _, id := range c.ids { // a few terms
			c.must(c.leader(), "POST", "/v1/leader/transfer?to="+id, "")
		}
		c.must(c.leader(), "PUT", "/v1/kv/x", "old")
		nodetest.Await(c.t, "all have the whole log", func() bool {
			leader := c.statusOf(c.leader())
			for _, id := range c.ids {
				if c.statusOf(id).LastLogIndex != leader.LastLogIndex {
					return false
				}
			}
			return true
		})
		a, b, absent := c.ids[0], c.ids[1], c.ids[2]
		for _, id := range c.ids {
			c.crash(id)
		}
		c.start(a)
		c.start(b)
		c.must(c.leader(a, b), "PUT", "/v1/kv/x", "new")
		c.crash(a)
		c.start(absent)
		return c.item(c.leader(b, absent), "x").Value != "new"
	},

	// One of the two nodes that have a write loses its data and comes back, together with the node
	// that never had it.
	"join-without-catchup": func(c *testCluster) bool {
		absent := c.others(c.leader())[0]
		c.crash(absent)
		c.must(c.leader(), "PUT", "/v1/kv/x", "there")
		kept, wiped := c.others(absent)[0], c.others(absent)[1]
		c.crash(kept)
		c.wipe(wiped, kept, absent)
		c.start(absent)
		c.start(wiped)
		for range 10 { // each for as long as an election may take
			if got := c.call(absent, "GET", "/v1/kv/x", "").value(); got == string(kv.CodeKeyNotFound) {
				return true
			}
		}
		c.start(kept)
		return c.must(wiped, "GET", "/v1/kv/x", "").value() != "there"
	},

	"split-clock-lease": func(c *testCluster) bool {
		leader := c.leader()
		c.must(leader, "PUT", "/v1/kv/x", "old")
		c.must(leader, "GET", "/v1/kv/x", "")
		c.isolate(leader)
		c.setBack.Store(true)
		next := c.leader(c.others(leader)...)
		c.must(next, "PUT", "/v1/kv/x", "new")
		return c.call(leader, "GET", "/v1/kv/x?timeout=300ms", "").value() == "old"
	},

	"late-revoke": func(c *testCluster) bool {
		c.guard()
		root, carl := c.login("n1", "root"), c.login("n1", "carl")
		late := false
		for range 3 {
			nodetest.Await(c.t, "carl has the right", func() bool { return c.as(root, "n1", "PUT", "/v1/auth/users/carl/roles/core", "") == "ok" })
			nodetest.Await(c.t, "carl can use it", func() bool { return c.as(carl, "n1", "GET", "/v1/kv", "") == "ok" })
			nodetest.Await(c.t, "carl has lost the right", func() bool { return c.as(root, "n1", "DELETE", "/v1/auth/users/carl/roles/core", "") == "ok" })
			late = late || c.as(carl, "n1", "GET", "/v1/kv", "") == "ok"
		}
		return late
	},

	"clock-ttl": func(c *testCluster) bool {
		leader := c.leader()
		c.setBack.Store(true)
		c.must(leader, "PUT", "/v1/kv/other?ttl=50ms", "short") // its end shows that time passes
		c.must(leader, "PUT", "/v1/kv/x?ttl=50s", "long")
		nodetest.Await(c.t, "the short-lived key has gone", func() bool { return c.call(leader, "GET", "/v1/kv/other", "").value() == string(kv.CodeKeyNotFound) })
		c.setBack.Store(false) // a minute ahead
		c.must(leader, "PUT", "/v1/kv/other?ttl=50ms", "short")
		nodetest.Await(c.t, "the short-lived key has gone again", func() bool { return c.call(leader, "GET", "/v1/kv/other", "").value() == string(kv.CodeKeyNotFound) })
		return c.must(c.ids[0], "GET", "/v1/kv?prefix=x", "").body != c.must(leader, "GET", "/v1/kv?prefix=x", "").body ||
			c.call(leader, "GET", "/v1/kv/x", "").value() == string(kv.CodeKeyNotFound)
	},

	// The connection from a follower breaks while the leader writes a forwarded append to its log.
	"double-apply": func(c *testCluster) bool {
		leader := c.leader()
		follower := c.others(leader)[0]
		c.must(follower, "PUT", "/v1/kv/l", "[]")
		c.net.hang(leader, true)
		time.AfterFunc(10*time.Millisecond, func() {
			c.net.breakLink(follower, leader)
			c.net.hang(leader, false)
		})
		c.call(follower, "POST", "/v1/txn", `{"then":[{"op":"append","key":"l","value":"1"}]}`)
		return c.item(leader, "l").Value == "[1,1]"
	},

	"early-expiry": func(c *testCluster) bool {
		leader := c.leader()
		c.setBack.Store(true)
		lease, short := c.lease(leader, "50s"), c.lease(leader, "1ms")
		c.must(leader, "PUT", "/v1/kv/x?lease="+lease, "held")
		nodetest.Await(c.t, "the short lease has ended", func() bool { return c.call(leader, "GET", "/v1/leases/"+short, "").status == 404 })
		c.setBack.Store(false) // a minute ahead
		for range 5 {          // rounds of whoever looks at that clock
			short = c.lease(leader, "1ms")
			nodetest.Await(c.t, "the short lease has ended", func() bool { return c.call(leader, "GET", "/v1/leases/"+short, "").status == 404 })
		}
		return c.item(leader, "x").Value != "held"
	},

	// A client appends in a session, and once more what it has appended, when another node leads.
	"double-retry": func(c *testCluster) bool {
		leader := c.leader()
		next := c.others(leader)[0]
		s := c.openSession(leader, "1m")
		const write = `{"then":[{"op":"append","key":"l","value":"1"}]}`
		c.within(leader, s, 1, "POST", "/v1/txn", write)
		c.must(leader, "POST", "/v1/leader/transfer?to="+next, "")
		c.within(c.leader(next), s, 1, "POST", "/v1/txn", write)
		return c.item(next, "l").Value != "[1]"
	},

	"snapshot-drop": func(c *testCluster) bool {
		follower := c.others(c.leader())[0]
		for i := range 10 {
			c.must(follower, "PUT", fmt.Sprintf("/v1/kv/x%d", i), "there")
		}
		c.must(follower, "GET", "/v1/kv/x9", "") // it has caught up
		c.must(follower, "POST", "/v1/snapshot", "")
		c.crash(follower)
		c.start(follower)
		c.awaitReady(follower)
		return c.must(follower, "GET", "/v1/kv?prefix=x", "").body != c.must(c.leader(), "GET", "/v1/kv?prefix=x", "").body
	},
}

// eventsFrom returns the number of events that a watch of x from a revision delivers at once.
func eventsFrom(c *testCluster, revision int) int {
	var heard watch.Events
	if err := json.Unmarshal([]byte(c.must(c.leader(), "GET", fmt.Sprint("/v1/watch?key=x&revision=", revision), "").body), &heard); err != nil {
		c.t.Error(err)
	}
	return len(heard.Events)
}

// outlivesLease puts keys, some with a lease, revokes that lease, and reports whether x exists.
func outlivesLease(c *testCluster, keys ...string) bool {
	leader := c.leader()
	lease := c.lease(leader, "50s")
	for _, key := range keys {
		c.must(leader, "PUT", "/v1/kv/"+strings.Replace(key, "=", "="+lease, 1), "1")
	}
	c.must(leader, "DELETE", "/v1/leases/"+lease, "")
	return c.item(leader, "x").Value != ""
}

// overtaken reports whether a follower that is cut off answers a read with what was overwritten at
// the revision that the read is told.
func overtaken(c *testCluster, read func(revision uint64) string) bool {
	leader := c.leader()
	lost := c.others(leader)[0]
	c.must(leader, "PUT", "/v1/kv/x", "old")
	c.must(lost, "GET", "/v1/kv/x", "") // it has the old value, and knows it
	c.isolate(lost)
	c.must(leader, "PUT", "/v1/kv/x", "new")
	return c.call(lost, "GET", "/v1/kv/x"+read(c.item(leader, "x").Revision)+"&timeout=300ms", "").value() == "old"
}

// inPairs carries out two transactions at the same time, again and again, each time after a first
// one. It reports whether they ever leave these values in the keys a and b.
func inPairs(c *testCluster, first, one, other, a, b string) bool {
	leader := c.leader()
	for range 10 {
		c.must(leader, "POST", "/v1/txn", first)
		var both sync.WaitGroup
		for _, body := range []string{one, other} {
			both.Add(1)
			go func() { defer both.Done(); c.transact(leader, body) }()
		}
		both.Wait()
		got := c.transact(leader, `{"then":[{"op":"get","key":"a"},{"op":"get","key":"b"}]}`)
		if got[0].Value == a && got[1].Value == b {
			return true
		}
	}
	return false
}

// shownByProcesses are bugs that need a disk that fails, or a process that is paused: the tests of
// cmd/node show them.
var shownByProcesses = []string{"fsync-eio-continue", "ignore-enospc", "no-fsync", "torn-snapshot", "zombie-leader"}

func TestEachBugShowsAndTheHealthyNodeDoesNot(t *testing.T) {
	for _, bug := range Bugs() {
		scenario := scenarios[bug.Name]
		if scenario == nil {
			if !slices.Contains(shownByProcesses, bug.Name) {
				t.Errorf("no scenario shows the bug %s", bug.Name)
			}
			continue
		}
		shows := func(t *testing.T, bugs ...string) (shown bool) {
			setBack := new(atomic.Bool)
			inVirtualTime(t, func(c *Config) {
				c.Bugs = bugs
				c.WallClock = func() time.Time {
					if setBack.Load() {
						return time.Now().Add(-time.Minute)
					}
					return time.Now()
				}
			}, func(c *testCluster) {
				c.setBack = setBack
				shown = scenario(c)
			})
			return shown
		}
		t.Run(bug.Name+"/healthy", func(t *testing.T) {
			t.Parallel()
			if shows(t) {
				t.Error("a healthy cluster breaks its promise")
			}
		})
		t.Run(bug.Name+"/buggy", func(t *testing.T) {
			t.Parallel()
			if !shows(t, bug.Name) {
				t.Error("the bug does not show")
			}
		})
	}
}
