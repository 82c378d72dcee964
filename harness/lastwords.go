package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
)

// lastWordsTime limits the wait for the rest of a node's log after the node has exited.
const lastWordsTime = 10 * time.Second

// lastWords quotes the log that best explains a setup error, as a suffix for that error. It
// prefers a node that has exited, and returns "" if there is no such log.
func (c *Cluster) lastWords(ctx context.Context, err error) string {
	if c.Roster == nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastWordsTime)
	defer cancel()
	for _, n := range c.nodes {
		if quoted := c.quoteExited(ctx, n.Name); quoted != "" {
			return fmt.Sprintf("; %s exited, and %s", n.Name, quoted)
		}
	}
	if node := c.nodeAtFault(ctx, err); node != "" {
		if quoted := quoteLog(host.LogPath(c.dir, node)); quoted != "" {
			return fmt.Sprintf("; %s is running, and %s", node, quoted)
		}
	}
	return ""
}

// Exited returns a sentence that quotes the log of a node that is down, or "" if the node runs.
func (c *Cluster) Exited(ctx context.Context, node string) string {
	if _, up := c.hosts.Host(node); up {
		return ""
	}
	return fmt.Sprintf("%s exited, and %s", node, cmp.Or(c.quoteExited(ctx, node), "logged nothing"))
}

// quoteExited is like quoteLog for a node that is down. It returns "" for one that runs.
func (c *Cluster) quoteExited(ctx context.Context, node string) string {
	// Kill waits until the log is complete. A node that never started has none.
	if _, up := c.hosts.Host(node); up || c.hosts.Kill(ctx, node) != nil {
		return ""
	}
	return quoteLog(host.LogPath(c.dir, node))
}

// nodeAtFault returns the running node that most likely caused a setup error, or "". That is the
// node that the error blames. After a timeout that blames none, it is the first node that does not
// respond, or else the first that knows no leader.
func (c *Cluster) nodeAtFault(ctx context.Context, err error) string {
	if e, ok := errors.AsType[host.NodeError](err); ok {
		return e.Node
	}
	if !errors.Is(err, context.DeadlineExceeded) {
		return ""
	}
	leaderless := ""
	for _, v := range c.Views(ctx) {
		if _, up := c.hosts.Host(v.Node); !up {
			continue
		}
		if v.State == history.Unreachable {
			return v.Node
		}
		if leaderless == "" && v.Leader == "" {
			leaderless = v.Node
		}
	}
	return leaderless
}

// crashStart matches the first line of a crash report that is much longer than its cause.
var crashStart = regexp.MustCompile(`^(?:panic: |fatal error: |SIG[A-Z]+: |thread .* panicked|Exception in thread "main"|terminate called|` +
	`# A fatal error|Fatal Python error|Unhandled exception)|Assertion .* failed|Check failed: |got signal \d|BUG REPORT START`)

// quoteLog returns a clause that quotes the start of a log's first crash report, or else the end of
// the log. It returns "" if the log is empty.
func quoteLog(path string) string {
	const searched, quoted, before, maxWidth = 4 << 20, 12, 3, 300
	b, _ := readEnd(path, searched) // without a log, it printed nothing
	text := strings.TrimSpace(strings.ToValidUTF8(string(b), "?"))
	if text == "" {
		return ""
	}
	lines := shortenTraces(strings.Split(text, "\n"))
	clause, from := "its log ends with:", max(0, len(lines)-quoted)
	if at := slices.IndexFunc(lines, crashStart.MatchString); at >= 0 && at-before < from {
		clause, from = "its failure begins with:", max(0, at-before)
	}
	for _, line := range lines[from:min(from+quoted, len(lines))] {
		if len(line) > maxWidth {
			line = strings.ToValidUTF8(line[:maxWidth], "") + "..."
		}
		clause += strings.TrimRight("\n    "+line, " ")
	}
	return clause
}

// shortenTraces leaves out the middle of each long run of indented lines, such as a stack trace.
func shortenTraces(lines []string) (short []string) {
	const kept = 2 // at each end
	for len(lines) > 0 {
		n := slices.IndexFunc(lines, func(line string) bool { return strings.IndexAny(line, " \t") != 0 })
		if n < 0 {
			n = len(lines)
		}
		if n > 2*kept+1 {
			short = append(append(short, lines[:kept]...), "\t...")
			lines = lines[n-kept:]
			n = kept
		}
		n = max(n, 1)
		short, lines = append(short, lines[:n]...), lines[n:]
	}
	return short
}

// readEnd reads the last n bytes of a file, or all of a shorter one.
func readEnd(path string, n int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	from := max(0, info.Size()-n)
	b := make([]byte, info.Size()-from)
	read, err := f.ReadAt(b, from)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return b[:read], err
}
