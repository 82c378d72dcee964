package gitsync

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/harness/built"
	"rift/harness/need"
	"rift/internal/base/cli/plural"
)

const example = "../../docs/examples/network/"

// A network is a running copy of the example.
type network struct {
	*fixture
	dir string
	env []string
}

func newNetwork(t testing.TB) *network {
	n := &network{fixture: &fixture{TB: t}, dir: t.TempDir()}
	n.config.Repository = filepath.Join(n.dir, "network.git")
	n.env = append(os.Environ(), "BIN="+built.Dir(t), "ADDRESS="+ownAddress(), "FLAGS=-password-cost=4")
	t.Cleanup(func() { n.run("down") })
	return n
}

func (n *network) try(command string) (string, error) {
	cmd := exec.Command(example+"network.sh", append([]string{n.dir}, strings.Fields(command)...)...)
	cmd.Env = n.env
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (n *network) run(command string) string {
	n.Helper()
	out, err := n.try(command)
	if err != nil {
		n.Fatalf("%s: %v\n%s", command, err, out)
	}
	return out
}

// awaitFile waits until the repository has a file.
func (n *network) awaitFile(path string) {
	n.Helper()
	seen := ""
	await(n, path, func() bool {
		before := seen
		seen = string(must(os.ReadFile(filepath.Join(n.config.Repository, "refs/heads/main"))))
		return seen != before && n.git("", "ls-tree", "main", path) != ""
	})
}

func TestNetworkExample(t *testing.T) {
	need.Full(t)
	t.Parallel()
	n := newNetwork(t)
	contains(t, n.run("up"), "applied 12 changes")
	for _, forbidden := range []string{
		"entry1 get nodes/entry2/config.yaml", "entry1 get users/ann.json", "entry1 put nodes/entry1/config.yaml x",
		"core1 put routes/entry1.json x", "core1 put status/core2/state x", "core1 delete .sync/routes/cursor",
	} {
		out, _ := n.try("as " + forbidden)
		contains(t, out, "may not")
	}
	n.run("rotate")
	n.run("move")
	n.run("as core2 put users/bob.token secret")
	n.run("as core2 put users/bob.json {}")
	n.run("rotate")
	n.awaitFile("users/bob.json")
	n.equal("secrets", n.git("", "log", "--", "users/bob.token"), "")
	await(t, "all routes on an entry node", func() bool {
		return strings.Count(string(must(os.ReadFile(filepath.Join(n.dir, "logs/entry1.log")))), "routes/entry1.json") == 3
	})
	for i := range 5 {
		n.awaitFile(fmt.Sprintf("status/core%d/state", i+1))
	}
	n.run("sync status")
	n.equal("conflicts", n.run("sync conflicts --json"), "[]\n")
}

// BenchmarkNetwork measures the recovery of the example with more keys, and the slowest of five
// changes in each direction.
func BenchmarkNetwork(b *testing.B) {
	for _, keys := range []int{100, 100_000} {
		b.Run(fmt.Sprint(keys), func(b *testing.B) {
			n := newNetwork(b)
			n.git("", "init", "--bare", "--initial-branch=main")
			n.git("commit refs/heads/main\ncommitter t <> now\ndata 0\n", "fast-import", "--date-format=now")
			files := make([]string, keys)
			for i := range files {
				files[i] = fmt.Sprintf("nodes/n%d/k%d=%0100d", i/100, i, i)
			}
			n.commit(strings.Join(files, " "))
			timed := func(do func()) float64 { start := time.Now(); do(); return time.Since(start).Seconds() }
			b.ReportMetric(timed(func() { contains(b, n.run("up"), "applied "+plural.Count(keys, "change")) }), "s/recovery")
			for i := range 5 {
				n.awaitFile(fmt.Sprintf("status/core%d/state", i+1))
			}
			var apply, record float64
			for i := range 5 {
				n.commit(fmt.Sprint("nodes/n0/k0=", i))
				apply = max(apply, timed(func() { contains(b, n.run("sync apply"), "applied 1 change") }))
				n.run(fmt.Sprintf("as core1 put status/core1/k%d x", i))
				record = max(record, timed(func() { n.awaitFile(fmt.Sprint("status/core1/k", i)) }))
			}
			n.run("sync status")
			b.ReportMetric(apply, "s/apply")
			b.ReportMetric(record, "s/record")
		})
	}
}
