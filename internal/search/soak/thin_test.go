package soak

import (
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/internal/search/ledger"
)

// TestLimitSize has runs of a megabyte each, and limits their size after each one.
func TestLimitSize(t *testing.T) {
	const megabyte = 1_000_000
	outcomes := map[rune]ledger.Outcome{'v': ledger.OutcomeValid, '?': ledger.OutcomeUnknown, 'x': ledger.OutcomeInvalid, 'p': ledger.OutcomeValid}
	for _, c := range []struct {
		name, runs string // valid, unknown, invalid, valid and pinned
		keep       int
		size       int64
		whole      string // the runs that stay so
	}{
		{"all fit", "vx?", 9, 9, "123"},
		{"the newest are kept", "vvxvv", 2, 9, "345"},
		{"what is pinned stays", "pvv", 1, 9, "13"},
		{"valid ones go first", "?vxvv", 9, 3, "135"},
		{"of many that are alike the first stay", "xxxxxx", 9, 1, "123"},
	} {
		dir := t.TempDir()
		s := &Soak{
			Dir: dir, Record: &ledger.Soak{}, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
			Limits: Limits{Keep: c.keep, Size: c.size*megabyte + megabyte/2},
		}
		for i, kind := range c.runs {
			run := ledger.Run{Number: i + 1, Dir: strconv.Itoa(i + 1), Outcome: outcomes[kind], Alike: "lost"}
			if err := os.Mkdir(filepath.Join(dir, run.Dir), 0o755); err != nil {
				t.Fatal(err)
			}
			files := map[string]int{history.HistoryFile: megabyte, history.ResultsFile: 10}
			if kind == 'p' {
				files[history.PinFile] = 0
			}
			for name, size := range files {
				if err := os.WriteFile(filepath.Join(dir, run.Dir, name), noise(size), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			run.Size = s.size(&run)
			s.Record.Runs = append(s.Record.Runs, run)
			s.limitSize()
		}
		whole := ""
		for _, r := range s.Record.Runs {
			if bytesIn(filepath.Join(dir, r.Dir, history.HistoryFile)) > 0 {
				whole += r.Dir
			}
			if bytesIn(filepath.Join(dir, r.Dir, history.ResultsFile)) == 0 && c.size > 1 { // or the budget has no room for them
				t.Errorf("%s: the results of run %s are gone", c.name, r.Dir)
			}
		}
		if whole != c.whole {
			t.Errorf("%s: whole are %s, want %s", c.name, whole, c.whole)
		}
		if _, err := history.Load(filepath.Join(dir, "1")); !strings.Contains(c.whole, "1") && (err == nil || !strings.Contains(err.Error(), "cannot be checked again")) {
			t.Errorf("%s: a thinned run is loaded: %v", c.name, err)
		}
	}
}

func bytesIn(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}
