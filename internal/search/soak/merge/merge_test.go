package merge

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/soak/part"
	"rift/reports"
	"rift/reports/store"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func contains(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, got)
		}
	}
}

func write(path, text string) {
	must(0, os.MkdirAll(filepath.Dir(path), 0o755))
	must(0, os.WriteFile(path, []byte(text), 0o644))
}

// entry makes up the result of a seed. Some above 20 fail, and have a directory.
func entry(seed int64) journalEntry {
	e := journalEntry{Seed: seed, Verdict: checker.Valid, Wall: time.Second}
	if seed > 20 && seed%4 > 1 {
		e.Verdict, e.Broke, e.Reason, e.Dir = checker.Invalid, []string{fmt.Sprint("kind ", seed%3)}, fmt.Sprint("of ", seed), fmt.Sprint("run-", seed)
	}
	return e
}

// A searched is a part of a search of the seeds 1 to last.
type searched struct {
	dir, part, name string
	last, skip      int64
}

// write writes the part as earlier releases did, with a last line that a crash has cut off.
func (s searched) write() {
	h := journalHeader{Version: 1, Name: cmp.Or(s.name, "n"), Seeds: part.Seeds{First: 1, Last: s.last}, Settings: part.Settings{"--seeds": fmt.Sprint(s.last)}}
	must(0, h.Part.Set(s.part))
	dir, text := filepath.Join(h.Part.Store(cmp.Or(s.dir, "parts")), h.Name), string(must(json.Marshal(h)))+"\n"
	for n := range h.Part.Share(h.Seeds.Len()) {
		e := entry(int64(h.Part.Number(n)))
		if e.Dir != "" {
			write(filepath.Join(dir, e.Dir, history.TestFile), "{}")
		}
		if e.Seed != s.skip {
			text += string(must(json.Marshal(e))) + "\n"
		}
	}
	write(filepath.Join(dir, journalFile), text+`{"Seed":`)
}

func merged(t *testing.T, want checker.Verdict, folders ...string) string {
	t.Helper()
	var out strings.Builder
	if got, err := Run(t.Context(), Options{Folders: folders, Store: "store", Out: &out, Progress: io.Discard}); err != nil || got != want {
		t.Fatalf("got %s, %v, want %s\n%s", got, err, want, &out)
	}
	return out.String()
}

func TestSearchInPartsEqualsWhole(t *testing.T) {
	for _, count := range []int{1, 7, 40} {
		t.Chdir(t.TempDir())
		for i := range count {
			searched{part: fmt.Sprint(i, "/", count), last: 40}.write()
		}
		must(0, os.Rename("parts", "moved"))
		first := merged(t, checker.Invalid, "moved")
		contains(t, first, "40 runs: 30 valid, 10 invalid", "seeds 27, 30, 39, as kind 0", "seeds 23, 26, 35, 38, as kind 2", fmt.Sprint("merged from ", count))
		contains(t, string(must(os.ReadFile("store/n/"+summaryFile))), first)
		if again := merged(t, checker.Invalid, ".", "moved"); again != first {
			t.Errorf("a second merge prints\n%s", again)
		}
		must(0, os.RemoveAll("moved"))
		if runs := must(store.Open("store").Runs()); len(runs) != 10 || !exists("store/latest", history.TestFile) {
			t.Errorf("the store has %d runs, want 10 and a link to the latest", len(runs))
		}
	}
}

func TestIncompleteSearchIsUnknown(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, s := range []searched{{part: "1/6"}, {part: "1/6", dir: "retry"}, {part: "3/6", skip: 9}} {
		s.last = 18
		s.write()
	}
	write("bad/"+journalFile, "{\n")
	contains(t, merged(t, checker.Unknown, "."), "5 runs: 5 valid", "only 1 of 6 parts", "missing: part 2, 4..6\n",
		"duplicate: part 1, in parts/part-1-of-6/n and retry/", "unfinished: part 3, running or killed after 2 runs", "unreadable: bad/search.jsonl:1")
	for i := range 6 {
		searched{part: fmt.Sprint(i, "/6"), last: 18}.write()
	}
	contains(t, merged(t, checker.Valid, "parts"), "18 runs: 18 valid")
	contains(t, merged(t, checker.Unknown, "parts", "bad"), "without 1 unreadable record")
}

func TestFailureWithoutFolderCounts(t *testing.T) {
	t.Chdir(t.TempDir())
	searched{part: "2/2", last: 22}.write()
	must(0, os.RemoveAll("parts/part-2-of-2/n/run-22"))
	contains(t, merged(t, checker.Invalid, "."), "of 22\n", "the run directory is missing: parts/part-2-of-2/n/run-22")
}

func TestRefusals(t *testing.T) {
	for want, spoil := range map[string]func(){
		"part-1-of-3/n has --seeds: 4, not 3":              searched{part: "1/3", last: 4}.write,
		"part-1-of-2/n has parts: 2, not 3":                searched{part: "1/2", last: 3}.write,
		"found parts of m, n":                              searched{part: "1/3", last: 3, name: "m"}.write,
		"command: soak, not sim":                           func() { soaked("parts/soak", "1/3", reports.SoakDone) },
		"store/n already holds a soak":                     func() { write("store/n/"+reports.SoakFile, "{}") },
		"store/n already holds a merge of different parts": func() { write("store/n/"+contentsFile, `{"settings":{"last":"4"}}`) },
		"with part 1, which is not in the given directories": func() {
			searched{part: "1/3", last: 3, dir: "early"}.write()
			merged(t, checker.Unknown, "early")
			os.Remove("store/n/" + summaryFile)
		},
		"parts: no such directory": func() { os.RemoveAll("parts") },
		"no parts found in parts":  func() { os.RemoveAll("parts"); soaked("parts", "", reports.SoakDone) },
	} {
		t.Chdir(t.TempDir())
		searched{part: "2/3", last: 3}.write()
		searched{part: "3/3", last: 3}.write()
		spoil()
		_, err := Run(t.Context(), Options{Folders: []string{"parts"}, Store: "store", Out: io.Discard})
		if !usage.Is(err) || !strings.Contains(err.Error(), want) || exists("store/n", summaryFile) {
			t.Errorf("got %v, want %q and no merge", err, want)
		}
	}
}

// soaked writes a part of a soak. Its assertion holds only in part 1.
func soaked(dir, which string, state reports.SoakState, outcomes ...reports.SoakOutcome) {
	var p part.Part
	_ = p.Set(which) // empty for a whole soak
	s := &reports.Soak{
		Version: reports.SoakVersion, Name: "n", State: state, Flags: map[string]string{"part": which, "time": dir},
		Assertions: map[string]bool{"rare": p.Index == 1},
		Points:     history.CrashPoints{{CrashPoint: history.CrashPoint{Call: "sync"}, Count: p.Index, Tried: map[string]int{"kill": 1}}},
	}
	must(0, os.MkdirAll(dir, 0o755))
	for i, o := range outcomes {
		r := reports.SoakRun{Number: p.Number(i), Outcome: o, Alike: "lost", Dir: fmt.Sprint(dir, p.Number(i))}
		write(filepath.Join(dir, r.Dir, history.TestFile), "{}")
		s.Runs = append(s.Runs, r)
	}
	s.Sum()
	must(0, reports.WriteSoak(dir, s))
}

func TestSoak(t *testing.T) {
	const valid, invalid = reports.OutcomeValid, reports.OutcomeInvalid
	t.Chdir(t.TempDir())
	soaked("a", "1/3", reports.SoakDone, valid, valid)
	soaked("b", "2/3", reports.SoakRunning, valid, "")
	contains(t, merged(t, checker.Unknown, "."), "No violations found in 3 runs", "missing: part 3", "part 2, running or killed after 1 run")
	contains(t, string(must(os.ReadFile("store/n/soak.xml"))), `errors="1"`)

	// On real nodes, a run may fail only once. No duplicate may hide that.
	soaked("c", "2/3", reports.SoakDone, invalid, valid)
	soaked("d", "3/3", reports.SoakDone, valid, invalid)
	soaked("e", "3/3", reports.SoakDone, valid, valid)
	contains(t, merged(t, checker.Invalid, "."), "2 of 6 runs violated", "merged from 3 parts", "replay store/n/c2")
	got := must(reports.ReadSoak("store/n"))
	if f := got.Failures; len(f) != 1 || f[0].What != "lost" || !reflect.DeepEqual(f[0].Runs, []int{2, 6}) || !got.Assertions["rare"] {
		t.Errorf("got the failures %v and the assertions %v", got.Failures, got.Assertions)
	}
	if p := got.Points; len(p) != 1 || p[0].Count != 1+2+3 || p[0].Tries() != 3 {
		t.Errorf("got the crash points %v, want the sum of the three parts", p)
	}
}

func TestShrunkRunsAreMerged(t *testing.T) {
	t.Chdir(t.TempDir())
	soaked("a", "1/1", reports.SoakDone, reports.OutcomeInvalid)
	write("a/small/"+history.TestFile, "{}")
	s := must(reports.ReadSoak("a"))
	s.Runs[0].Failures = []finding.Failure{{Minimal: true, Shrunk: "../small"}}
	must(0, reports.WriteSoak("a", s))
	contains(t, merged(t, checker.Invalid, "a"), "replay store/n/small")
	if !exists("store/n/small", history.TestFile) {
		t.Error("the shrunk run was not copied")
	}
}

func TestCopiedProgramStaysExecutable(t *testing.T) {
	t.Chdir(t.TempDir())
	must(0, os.WriteFile("a", []byte("program"), 0o700))
	must(0, copyFile("a", "b"))
	if text, mode := must(os.ReadFile("b")), must(os.Stat("b")).Mode(); string(text) != "program" || mode != 0o700 {
		t.Errorf("got %q with mode %s", text, mode)
	}
}

func TestTheJournalOfAnEarlierReleaseIsMerged(t *testing.T) {
	t.Chdir(t.TempDir())
	write("old/"+journalFile, `{"Version":1,"Name":"register","Seeds":{"First":5,"Last":7},"Part":"1/1","Settings":{"--seeds":"5..7","rift":"dev"}}
{"Seed":5,"Verdict":"valid","Broke":null,"Reason":"fine","Dir":"","Virtual":8000000000,"Wall":900000000,"Instant":-1,"Faults":{"kill":{"Planned":1,"Bit":1}}}
{"Seed":6,"Verdict":"unknown","Broke":["simulation: hung"],"Reason":"it did not finish"}
{"Seed":7,"Verdict":"valid"}
`)
	contains(t, merged(t, checker.Unknown, "old"), "3 runs: 2 valid, 1 could not run", "Seed 6: could not run", "1 seed did not run to the end")
}
