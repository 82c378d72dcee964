package replay

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/internal/base/build"
)

func TestADifferenceIsExplained(t *testing.T) {
	record := func(events string) string {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, history.HistoryFile), []byte(events), 0o644); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	original, different := record("a\nb\n"), record("a\nc\n")
	for _, tc := range []struct {
		name, recordedBy, replayedBy string
		reproduced                   bool
		want                         []string
		nondeterministic             bool
	}{
		{"another build", "dev (aaa)", "dev (bbb)", false, []string{"came from another build", "search for a new seed"}, false},
		{"another build reproduces it", "v1", "v2", true, []string{"came from another build", "`rift replay " + different + "`"}, false},
		{"no version recorded", "", "v2", false, []string{"came from another build"}, false},
		{"builds without commits", "dev", "dev", false, []string{"may come from another build"}, false},
		{"the same build", "v1", "v1", true, nil, true},
	} {
		run := &history.Run{Dir: original, Test: history.Test{Version: tc.recordedBy}}
		if err := checkIdentical(run, history.Replay{Dir: original}, tc.replayedBy); err != nil {
			t.Errorf("%s: identical records: %v", tc.name, err)
		}
		err := checkIdentical(run, history.Replay{Dir: different, Reproduced: tc.reproduced}, tc.replayedBy)
		if err == nil {
			t.Fatalf("%s: different records were accepted", tc.name)
		}
		for _, want := range append(tc.want, "first differ at line 2 of history.jsonl") {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %q is not in: %v", tc.name, want, err)
			}
		}
		if got := strings.Contains(err.Error(), "determin"); got != tc.nondeterministic {
			t.Errorf("%s: mentions nondeterminism: %t, want %t: %v", tc.name, got, tc.nondeterministic, err)
		}
	}
	older := &history.Run{Dir: original, Test: history.Test{Version: "v1", Go: "go1.1"}}
	if err := checkIdentical(older, history.Replay{Dir: different}, "v1"); err == nil || !strings.Contains(err.Error(), "built with go1.1, and this one with go") {
		t.Errorf("another release of Go: %v", err)
	}
}

func TestAnotherBuildIsNoted(t *testing.T) {
	for version, want := range map[string]string{
		build.Version(): "",
		"v0.0.1":        `rift: note: this run was recorded by another build of rift, version "v0.0.1"; this is "` + build.Version() + "\"\n",
	} {
		var stderr strings.Builder
		noteOtherBuild(&stderr, &history.Run{Test: history.Test{Version: version}})
		if stderr.String() != want {
			t.Errorf("version %q: got %q, want %q", version, stderr.String(), want)
		}
	}
}
