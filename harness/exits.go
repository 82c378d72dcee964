package harness

import (
	"context"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/base/lists"
)

// recordExits records the exits of the nodes, if the hosts report them, until endExits is called.
func (c *Cluster) recordExits() {
	hosts, ok := c.hosts.(host.ExitReporter)
	if !ok {
		return
	}
	hosts.OnExit(func(e host.Exit) {
		e.Time = c.record.Now() - e.Age
		if end := c.exitsEnd.Load(); end == nil || e.Time < *end {
			c.record.exits.record(e.NodeExit)
		}
	})
}

// endExits ignores the exits from now on, which are no longer those of the cluster under test.
func (c *Cluster) endExits() {
	if c.record != nil {
		c.exitsEnd.CompareAndSwap(nil, new(c.record.Now()))
	}
}

// The harness gives up on a node that has exited with the same error minExits times in a row, and
// for long enough. A node of a cluster gets longer: it may be waiting for its peers, or for a
// lease.
const (
	minExits        = 4
	singleExitTime  = 5 * time.Second
	clusterExitTime = 15 * time.Second
)

// exitWatch finds nodes that exit with the same error at every start. That does not depend on how
// busy the machine is, so waiting longer would not help.
type exitWatch struct {
	cluster *Cluster
	enough  time.Duration
	nodes   map[string]*exits
}

// exits is how a node has exited lately.
type exits struct {
	starts int   // of the node, when it was last seen down
	logged int64 // the size of its log then
	line   string
	count  int // of exits in a row with a line like that
	// when the first and the last of those were seen
	since, last time.Duration
}

func newExitWatch(c *Cluster, t history.Test) *exitWatch {
	enough := clusterExitTime
	if t.Nodes == 1 {
		enough = singleExitTime
	}
	if t.Recovery > 0 {
		enough = max(time.Duration(t.Recovery), singleExitTime)
	}
	return &exitWatch{cluster: c, enough: enough, nodes: make(map[string]*exits)}
}

// look checks the nodes that are down. It returns those that are not worth starting again. A node
// whose data was damaged stays down as soon as it has refused to start.
func (w *exitWatch) look(ctx context.Context, now time.Duration) (hopeless []history.Exit) {
	c := w.cluster
	for _, node := range c.down() {
		_ = c.hosts.Kill(ctx, node) // it returns when the log is complete
		path := host.LogPath(c.dir, node)
		starts, logged := c.startsOf(node), fileSize(path)
		e, seen := w.nodes[node]
		switch {
		case !seen:
			w.nodes[node] = &exits{starts: starts, logged: logged}
			continue
		case starts == e.starts:
			continue
		case c.board.Damaged(node):
			c.board.Refused(node)
			continue
		}
		const limit = 256 << 10
		output, _ := readEnd(path, min(logged-e.logged, limit)) // without a log, it printed nothing
		line := errorLine(string(output))
		if e.count == 0 || !alike(line, e.line) {
			e.count, e.since = 0, now
		}
		e.starts, e.logged, e.line, e.last = starts, logged, line, now
		if e.count++; e.count >= minExits && now-e.since >= w.enough {
			hopeless = append(hopeless, history.Exit{Node: node, Count: e.count, Line: line})
		}
	}
	return hopeless
}

// restarting returns the nodes that exited at their previous start, and have only just been started
// again. They run, but have not had the time to exit.
func (w *exitWatch) restarting(now time.Duration) []string {
	return lists.Filter(slices.Sorted(maps.Keys(w.nodes)), func(node string) bool {
		return w.nodes[node].count > 0 && now-w.cluster.lastStart(node) < time.Second
	})
}

// pause returns how long to wait before the nodes are started again. Starts can be expensive, so a
// node that has long been exiting with the same error gets as much time again, up to its last try.
func (w *exitWatch) pause(now time.Duration) (longest time.Duration) {
	for _, e := range w.nodes {
		if failing := now - e.since; e.count >= minExits && e.last == now && failing >= clusterExitTime {
			longest = max(longest, min(failing, w.enough-failing))
		}
	}
	return longest
}

var (
	// variable matches what differs between two lines with the same error: times, addresses, IDs.
	variable = regexp.MustCompile(`[0-9a-fA-Fx]*[0-9][0-9a-fA-F]*`)
	// crash matches the line that a stack trace follows, and failure any other error.
	crash   = regexp.MustCompile(`^(?:panic: |fatal error: |thread .* panicked|Exception in thread )`)
	failure = regexp.MustCompile(`(?i)^\S.*(?:error|exception|fatal|panic|fail|cannot|can't|corrupt|invalid|\bbad\b)|^(?:error|fatal|fail|cannot|can't)`)
)

// alike reports whether two messages differ only in their numbers.
func alike(a, b string) bool {
	return variable.ReplaceAllString(a, "0") == variable.ReplaceAllString(b, "0")
}

// errorLine returns the line of a program's output that most likely says why it exited.
func errorLine(output string) string {
	const maxWidth = 400
	var last, failed string
	for line := range strings.Lines(output) {
		if crash.MatchString(line) {
			failed = line
			break
		}
		if failure.MatchString(line) {
			failed = line
		}
		if strings.TrimSpace(line) != "" {
			last = line
		}
	}
	if failed != "" {
		last = failed
	}
	if last = strings.TrimSpace(last); len(last) > maxWidth {
		last = last[:maxWidth] + "..."
	}
	return strings.ToValidUTF8(last, "?")
}

// fileSize returns the size of a file, or 0 if there is none.
func fileSize(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}
