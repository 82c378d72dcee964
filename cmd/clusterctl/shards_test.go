package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/harness/built"
)

// shardedConfig returns the configuration of two gateways and the groups meta, g1 and g2.
func shardedConfig(nodes int, flags string) string {
	ip, text := ownAddress(), "clusters:\n"
	for g, name := range []string{"meta", "g1", "g2"} {
		text += fmt.Sprintf("  %s:\n    leader: %[1]s-0\n    flags: [%s]\n    cluster:\n", name, flags)
		for i := range nodes {
			text += fmt.Sprintf("      - {alias: %s-%d, http_address: '%s:81%d%[2]d', rpc_address: '%[3]s:91%[4]d%[2]d'}\n", name, i, ip, g)
		}
	}
	return text + fmt.Sprintf("sharding:\n  splits: [m]\n  gateways: [{alias: gw1, http_address: '%s:8080'}, {alias: gw2, http_address: '%[1]s:8081'}]\n", ip)
}

// newDeployment writes a configuration. Its processes are killed after the test.
func newDeployment(t testing.TB, text string) testCluster {
	dir := t.TempDir()
	path := filepath.Join(dir, "config.yaml")
	c := saveConfig(t, path, fmt.Sprintf("data_dir: %s\nbin_path: %s\n%s", dir, built.Dir(t), text))
	return adopt(t, path, c.whole())
}

func TestShardingMistakes(t *testing.T) {
	for _, test := range []struct{ old, replacement, want string }{
		{"  meta:", "  mesa:", "a cluster named meta"},
		{"splits:", "split:", `did you mean "splits"?`},
		{"[m]", "m", `sharding.splits: invalid value "m"`},
		{"[m]", "[m]\n  hash: true", "sharding.splits: not allowed with hash"},
		{"gw2", "g1-0", `alias "g1-0" is used twice`},
		{"gw2", "g1", `sharding.gateways[1].alias: "g1" is already used on line`},
		{":8081", ":8110", "is already used by clusters.g1.cluster[0].http_address"},
	} {
		_, err := parseConfig("c.yaml", []byte(strings.Replace(shardedConfig(1, ""), test.old, test.replacement, 1)))
		if !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%q: %v, want %s", test.replacement, err, test.want)
		}
	}
	if c, err := loadConfig("../../docs/examples/sharded.yaml"); err != nil || !c.sharded() {
		t.Errorf("the example: %v", err)
	}
}

func TestShardedDeployment(t *testing.T) {
	t.Parallel()
	c := newDeployment(t, shardedConfig(1, "-heartbeat-timeout, 100ms, -lease-timeout, 100ms"))
	c.call(t, "start").want(t, exitDone, "g2-0: ready", "gw2: ready")
	c.call(t, "start", "gw1").want(t, exitFailed, "gw1: already running")
	c.await(t, exitDone, "group g2", "status")
	c.await(t, exitDone, "", "put", "apple", "red")
	c.await(t, exitDone, "", "put", "kiwi", "green")
	c.call(t, "shards", "split", "1", "--to", "g2").want(t, exitDone, `"kiwi"`, "g1 to g2")
	c.await(t, exitFailed, "g1 does not serve these keys", "get", "kiwi", "--cluster", "g1")
	c.call(t, "shards", "move", "1", "--to", "g22").want(t, exitFailed, `did you mean "g2"?`)
	c.call(t, "shards", "move", "kiwi", "--to", "g1").want(t, exitUsage, "use --key")
	c.call(t, "backup", filepath.Join(t.TempDir(), "b")).want(t, exitUsage, "--cluster")

	c.call(t, "stop", "gw1", "g2-0").want(t, exitDone, "gw1: stopped")
	c.call(t, "status").want(t, exitFailed, "no node is the leader of g2", "gw1: ")
	c.call(t, "start", "g2-0").want(t, exitDone)
	c.call(t, "shards", "merge", "--key", "kiwi").want(t, exitDone, "g2 to g1")
	c.await(t, exitDone, "green", "get", "kiwi")
	c.await(t, exitDone, `"keys": 2`, "shards", "--json")
	c.call(t, "stop").want(t, exitDone)
	if left := processesOf(t, c.config); len(left) > 0 {
		t.Errorf("%d processes are left", len(left))
	}
}

// BenchmarkShardMove moves a shard back and forth between groups of three nodes, while a client
// increments one of its keys. It reports the longest write during the moves, and during as much
// time without a move. It fails if a write fails or is lost.
func BenchmarkShardMove(b *testing.B) {
	for _, keys := range []int{1000, 250_000} {
		b.Run(fmt.Sprint("keys=", keys), func(b *testing.B) { benchmarkShardMove(b, keys) })
	}
}

func benchmarkShardMove(b *testing.B, keys int) {
	c := newDeployment(b, shardedConfig(3, ""))
	command := func(args ...string) {
		var errOut strings.Builder
		if run(b.Context(), append(args, "-c", c.path), io.Discard, &errOut) != exitDone {
			b.Error(errOut.String())
		}
	}
	client, count := c.client(maxRequestTimeout), 0
	transact := func(steps ...string) string {
		r := request{method: http.MethodPost, path: "/v1/txn", body: `{"then":[` + strings.Join(steps, ",") + `]}`}
		answer, err := client.askOne(b.Context(), c.node("gw2"), r)
		if err != nil {
			b.Fatal(err)
		}
		return string(answer)
	}
	longestWrite := func(during func()) (longest time.Duration) {
		ctx, done := context.WithCancel(b.Context())
		go func() { during(); done() }()
		for ; ctx.Err() == nil; time.Sleep(2 * time.Millisecond) {
			began := time.Now()
			answer := transact(`{"op":"add","key":"count","value":"1"}`)
			if count++; !strings.Contains(answer, fmt.Sprintf(`"value":"%d"`, count)) {
				b.Fatalf("write %d: %s", count, answer)
			}
			longest = max(longest, time.Since(began))
		}
		return longest
	}
	command("start")
	for i := 0; i < keys; i += 125 {
		steps := make([]string, 125)
		for j := range steps {
			steps[j] = fmt.Sprintf(`{"op":"put","key":"k%07d","value":"%0256d"}`, i+j, j)
		}
		transact(steps...)
	}
	var moving time.Duration
	for i := 0; b.Loop(); i++ {
		moving = max(moving, longestWrite(func() { command("shards", "move", "1", "--to", []string{"g2", "g1"}[i%2]) }))
	}
	elapsed := b.Elapsed()
	b.ReportMetric(moving.Seconds()*1000, "max-ms-moving")
	b.ReportMetric(longestWrite(func() { time.Sleep(elapsed) }).Seconds()*1000, "max-ms-resting")
	command("stop")
}
