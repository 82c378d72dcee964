package gateway_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"rift/node"
	"rift/node/client"
	"rift/node/lock"
	"rift/node/rpc"
)

// onBothLayouts runs a test on ranges and on a ring, with two gateways.
func onBothLayouts(t *testing.T, test func(t *testing.T, g, other server)) {
	t.Parallel()
	for name, ring := range map[string]bool{"ranges": false, "ring": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			groups, _ := shards(t, ring)
			test(t, startGateway(t, groups), startGateway(t, groups))
		})
	}
}

func TestRangesAsOnOneCluster(t *testing.T) {
	onBothLayouts(t, func(t *testing.T, g, _ server) {
		twin, random := startNode(t, "n1"), rand.New(rand.NewPCG(1, 1))
		twin.await("/readyz", `"ready"`)
		for range 40 {
			put := fmt.Sprintf("PUT /v1/kv/%c%s %d", 'a'+random.IntN(26), []string{"", "%FF"}[random.IntN(2)], random.IntN(5))
			g.expect(put)
			twin.expect(put)
		}
		varying := regexp.MustCompile(`,"(\w*revision|age_ms)":[\d.]+`)
		for _, keys := range []string{"prefix=", "from=f&to=t", "from=t&to=f", "prefix=m"} {
			for _, options := range []string{
				"limit=0", "limit=17", "limit=3&order=descending", "count-only=true&limit=2", "consistency=stale", "max-stale=1s",
				"sort=value&keys-only=true&limit=9", "sort=version&order=descending",
			} {
				read := "GET /v1/kv?" + keys + "&" + options
				if got, want := g.do(read), twin.do(read); varying.ReplaceAllString(got, "") != varying.ReplaceAllString(want, "") {
					t.Errorf("%s:\n got %s\nwant %s", read, got, want)
				}
			}
		}
	})
}

// While shards move, a watch on all keys gets each write once and in order, also if it resumes on
// another gateway, and each range read is the state after the events up to its revision.
func TestOneHistoryDuringMoves(t *testing.T) {
	onBothLayouts(t, func(t *testing.T, g, other server) {
		ctx, stop := context.WithCancel(testContext(t))
		var working sync.WaitGroup
		defer working.Wait()
		defer stop()
		var written atomic.Int64
		c := other.grpc()
		for _, key := range []string{"a", "e", "k", "m", "s", "z"} {
			working.Go(func() {
				for ; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
					must(c.Put(context.Background(), key, nil))
					written.Add(1)
				}
			})
		}
		var reads []*rpc.RangeResponse
		working.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
				reads = append(reads, must(c.Range(context.Background(), client.Prefix(""))))
			}
		})
		var events []node.Event
		var heard uint64
		poll := func(s server) {
			part := decode[*node.Events](s, fmt.Sprint("GET /v1/watch?timeout=200ms&revision=", heard+1))
			events, heard = append(events, part.Events...), part.Revision
		}
		for _, change := range []string{
			`move {"shard":1,"to":"g2"}`, `split {"key":"e","to":"g1"}`, `move {"shard":2,"to":"g1"}`, `move {"shard":3,"to":"g2"}`, `merge {"shard":2}`,
		} {
			g.expect("POST /v1/shards/" + change)
			for moving := true; moving && ctx.Err() == nil; moving = !strings.Contains(g.do("GET /v1/shards"), `"moves":[]`) {
				poll(g)
				poll(other)
			}
		}
		stop()
		working.Wait()
		last := decode[node.Answer](g, "GET /v1/kv").Revision
		// The second watch begins before all moves, so it certainly meets them.
		for range 2 {
			for heard < last {
				poll(g)
			}
			if len(events) != int(written.Load()) {
				t.Errorf("%d events for %d writes", len(events), written.Load())
			}
			checkHistory(t, events, reads)
			events, heard = nil, 0
		}
	})
}

func checkHistory(t *testing.T, events []node.Event, reads []*rpc.RangeResponse) {
	if !slices.IsSortedFunc(events, func(a, b node.Event) int { return int(a.Revision - b.Revision) }) {
		t.Error("the events are not in the order of their revisions")
	}
	versions := map[string]uint64{}
	for _, read := range reads {
		for ; len(events) > 0 && events[0].Revision <= read.Revision; events = events[1:] {
			if versions[events[0].Key]++; versions[events[0].Key] != events[0].Version {
				t.Fatalf("a gap or a duplicate before %+v", events[0])
			}
		}
		got := map[string]uint64{}
		for _, item := range read.Kvs {
			got[item.Key] = item.Version
		}
		if !maps.Equal(got, versions) {
			t.Fatalf("at revision %d, a read has %v and the watch %v", read.Revision, got, versions)
		}
	}
}

func TestThePastAfterAMove(t *testing.T) {
	t.Parallel()
	groups, _ := shards(t, false)
	g, broken := startGateway(t, groups), startGateway(t, groups, bug("move-watch-gap"))
	put := func(request string) uint64 { return decode[node.Item](g, "PUT /v1/kv/"+request).Revision }
	first := put("a one")
	g.reshard(`split {"key":"b"}`)
	g.reshard(`move {"key":"a","to":"g2"}`)
	second := put("a two")
	watch := fmt.Sprint("GET /v1/watch?key=a&wait=false&revision=", first)
	g.expect(watch, "one")
	broken.await("/v1/shards", `"moves":[]`)
	broken.expect(watch, `"events":[]`)
	g.expect(fmt.Sprint("GET /v1/kv/a?revision=", second-1), "one")
	for range 5 {
		second = put("a two")
	}
	g.expect(fmt.Sprint("GET /v1/kv/c?revision=", second), "key_not_found") // g1 is behind
	g.expect("GET /v1/kv?revision=1000", "revision_future")
	g.expect("POST /v1/compact?revision=1000", "revision_future")
	g.expect("GET /v1/watch?revision=1000&wait=false", `"events":[]`)
	if next := put("c three"); next != second+1 {
		t.Errorf("revision %d follows %d", next, second)
	}
	g.expect(fmt.Sprint("POST /v1/compact?revision=", second))
	g.expect(watch, "revision_compacted")
}

func TestTransactionsStayInAShard(t *testing.T) {
	t.Parallel()
	groups, meta := shards(t, false)
	g := startGateway(t, groups)
	across := []string{
		`POST /v1/txn {"compare":[{"key":"a","exists":false}],"else":[{"op":"txn","txn":{"then":[{"op":"delete","key":"z"}]}}]}`,
		"DELETE /v1/kv?from=a&to=n", `POST /key {"a":"1","z":"1"}`,
	}
	for _, request := range across {
		g.expect(request, `409 {"error":{"code":"cross_shard"`)
	}
	g.expect("GET /v1/backup", "cross_shard")
	g.expect("GET /v1/groups/g2/status", `"id":"g2"`)
	g.expect("GET /v1/groups/g3/status", "must be one of g1, g2, meta")
	g.reshard(`merge {"shard":2}`)
	meta.stop() // keys do not need it
	for _, request := range across {
		g.expect(request)
	}
	g.expect("GET /key/z", `{"z":"1"}`)
}

func TestLeasesAndSessionsSpanGroups(t *testing.T) {
	t.Parallel()
	groups, _ := shards(t, false)
	g, ctx := startGateway(t, groups), t.Context()
	lease, session := must(g.grpc().Grant(ctx, time.Hour)), must(g.grpc().OpenSession(ctx, 0))
	for _, key := range []string{"a", "z"} {
		must(lease.Put(ctx, key, nil))
		must(session.Put(ctx, key+"2", nil))
	}
	g.expect("GET /v1/leases", `"keys":["a","z"]`)
	for _, step := range []func(context.Context) error{lease.KeepAlive, lease.Revoke, session.Close} {
		if err := step(ctx); err != nil {
			t.Fatal(err)
		}
	}
	g.expect("GET /v1/kv", `"count":2`)
	g.expect("POST /v1/leases/0000000000000001/keepalive", `"definite":true`)
	g.expect("POST /v1/leases?tll=1s", "did you mean")

	root, ann := g.enableAuth()
	root.expect("PUT /v1/leases/0000000000000001?ttl=1h")
	root.expect("PUT /v1/kv/a?lease=0000000000000001")
	ann.expect("DELETE /v1/leases/0000000000000001", "permission_denied")
	root.expect("POST /v1/leases/0000000000000001/keepalive") // g2 has none of its keys
	ann.expect("POST /v1/compact?revision=1000", "permission_denied")
}

// The lease has one key that ann may write in g1, and none in g2.
func TestOnlyItsOwnerUsesALeaseInAGroup(t *testing.T) {
	t.Parallel()
	g1, g2 := startNode(t, "g1"), startNode(t, "g2")
	g := startGateway(t, inFrontOfGroups(false, startNode(t, "meta"), g1, g2))
	root, ann := g.enableAuth()
	root.expect(`PUT /v1/auth/roles/r {"permissions":[{"from":"a","to":"y","access":"read-write"}]}`)
	root.expect(`PUT /v1/auth/users/bob {"password":"pw","roles":["r"]}`)
	bob := g
	bob.token = decode[struct{ Token string }](g, `POST /v1/auth/token {"user":"bob","password":"pw"}`).Token
	const id = "0000000000000001"
	bob.expect("PUT /v1/leases/" + id + "?ttl=1h")
	bob.expect("PUT /v1/kv/a?lease=" + id)
	bob.expect("POST /v1/leases/" + id + "/keepalive")

	for _, at := range []struct {
		server
		key string
	}{{g1, "b"}, {g2, "n"}, {g, "n"}} {
		at.token = ann.token
		at.expect("DELETE /v1/leases/"+id, "permission_denied")
		at.expect("POST /v1/leases/"+id+"/keepalive", "permission_denied")
		at.expect("PUT /v1/kv/"+at.key+"?lease="+id, "permission_denied")
		at.expect(fmt.Sprintf(`POST /v1/txn {"then":[{"op":"put","key":%q,"value":"","lease":%q}]}`, at.key, id), "permission_denied")
	}

	g2.token = bob.token
	g2.expect("PUT /v1/kv/n?lease=" + id)
	root.expect("POST /v1/leases/" + id + "/keepalive")
	bob.expect("DELETE /v1/leases/" + id)
	root.expect("GET /v1/kv", `"count":0`)
}

// On a ring, the keys of a lock are in several groups, and often get the same revision.
func TestLockOnARing(t *testing.T) {
	t.Parallel()
	groups, _ := shards(t, true)
	locks, ctx := lock.Cluster{Client: startGateway(t, groups).grpc()}, testContext(t)
	var last atomic.Uint64
	for range 5 {
		var contending sync.WaitGroup
		for range 4 {
			contending.Go(func() {
				l := must(locks.Acquire(ctx, "l", lock.Options{TTL: time.Hour}))
				if before, err := last.Swap(l.Token), l.Release(ctx); before >= l.Token || err != nil {
					t.Errorf("token %d follows %d: %v", l.Token, before, err)
				}
			})
		}
		contending.Wait()
	}
}

func TestNewSessionsAndLeasedKeysSurviveMoves(t *testing.T) {
	t.Parallel()
	groups, _ := shards(t, false)
	g := startGateway(t, groups)
	g.expect("PUT /v1/leases/0000000000000001?ttl=1h")
	g.expect("PUT /v1/kv/a?lease=0000000000000001")
	c, ctx := g.grpc(), testContext(t)
	var done atomic.Bool
	var working sync.WaitGroup
	defer working.Wait()
	defer done.Store(true)
	for range 8 {
		working.Go(func() {
			for !done.Load() {
				opened := regexp.MustCompile(`"session":"(\w+)"`).FindStringSubmatch(g.do("POST /v1/sessions?ttl=1h"))
				if opened == nil {
					t.Error("no session was opened")
					return
				}
				must(c.Get(ctx, "a")) // it waits for a frozen shard
				g.expect("POST /v1/sessions/"+opened[1]+"/keepalive?ttl=1h", `"ttl"`)
				g.expect("GET /v1/leases/0000000000000001", `"keys":["a"]`)
			}
		})
	}
	for range 4 {
		g.reshard(`move {"key":"a","to":"g2"}`)
		g.reshard(`move {"key":"a","to":"g1"}`)
	}
}
