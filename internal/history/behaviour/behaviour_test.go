package behaviour

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
)

func TestTemplate(t *testing.T) {
	for line, want := range map[string]string{
		`{"level":"info","ts":1.5,"msg":"8e9e05c5 became leader at term 2","id":"a"}`:   "became leader at term",
		`time=2026-12-26T18:50:46Z level=INFO msg="entering follower state" node=n1`:    "entering follower state",
		`level=INFO msg=started node=n1`:                                                "started",
		`12:M 26 Dec 2026 18:50:46.761 * DB loaded from disk: 0.002 seconds`:            "DB loaded from disk: … seconds",
		`2026-12-26 18:50:46 UTC [77] LOG:  could not open file "base/a": No such file`: "LOG: could not open file … No such file",
		`dial tcp 10.0.0.2:8080: connect: connection refused`:                           "dial tcp … connect: connection refused",
		`the leader's log isn't at /var/lib/store`:                                      "the leader's log isn't at",
		"a \x1b[31m b \xff c":       "a … b … c",
		strings.Repeat("word ", 99): strings.Repeat("word ", 11) + "word",
		"1 2 3":                     "",
	} {
		if got := Template(line); got != want {
			t.Errorf("%.80q: got %q, want %q", line, got, want)
		}
	}
}

func TestOf(t *testing.T) {
	log := filepath.Join(t.TempDir(), "n1.log")
	text := "saved 1 entry\nsaved 2 entry\npanic: bad\n\tframe\nlong " + strings.Repeat("1", 2*maxPrefix) + " tail\nlast"
	if err := os.WriteFile(log, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	got := Of(&history.Run{
		Logs:    []string{log, log + ".missing"},
		History: history.History{{Error: "timeout after 1s"}, {Error: "timeout after 2s"}, {Process: -1, Error: "of a fault"}},
		Views:   []history.View{{Time: 3, Node: "n1", State: "leader"}, {Time: 1, Node: "n1", State: "follower"}, {Time: 2, Node: "n2", State: "learner"}},
	})
	want := []string{"error: timeout after", "log: last", "log: long", "log: panic: bad", "log: saved … entry", "role: follower to leader"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
