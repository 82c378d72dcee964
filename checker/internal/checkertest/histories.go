package checkertest

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"rift/harness/history"
)

// Histories is how many random histories a comparison draws: def, or as many as
// RIFT_HISTORIES_COUNT says.
func Histories(t testing.TB, def int) int {
	if s := os.Getenv("RIFT_HISTORIES_COUNT"); s != "" {
		n, err := strconv.Atoi(s)
		if err != nil {
			t.Fatalf("RIFT_HISTORIES_COUNT: %v", err)
		}
		return n
	}
	return def
}

// Lines is a history for people to read in a failing test.
func Lines(h history.History) string {
	var b strings.Builder
	for _, o := range h {
		fmt.Fprintf(&b, "%s\n", o.AppendJSON(nil))
	}
	return b.String()
}

// Forget turns one ok into info, and gives the process's later operations to a new one.
func Forget(r *rand.Rand, h history.History) (history.History, int) {
	h = slices.Clone(h)
	from := r.IntN(len(h))
	at := slices.IndexFunc(h[from:], func(o history.Op) bool { return o.Type == history.OK })
	if at < 0 {
		return h, from
	}
	at += from
	process := h[at].Process
	h[at].Type, h[at].Value, h[at].Error = history.Info, nil, "forgotten"
	for i := at + 1; i < len(h); i++ {
		if h[i].Process == process {
			h[i].Process = 5000
		}
	}
	return h, at
}

// Log writes a log of n1 to a temporary directory, and returns its path.
func Log(t testing.TB, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "n1.log")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
