package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"rift/internal/harness/repro/fix"
	"rift/internal/systemfile"
	"rift/reports"
)

// No flag may guide the search, and no system may dominate the result.
func TestTheListIsFair(t *testing.T) {
	all, err := parse(list)
	if err != nil || len(all) < 20 {
		t.Fatalf("%d bugs: %v", len(all), err)
	}
	neutral := regexp.MustCompile(`^\S+( --(bin|set|consistency-model) \S+)*$`)
	bySystem, names := make(map[string]int), make(map[string]bool)
	for _, b := range all {
		system := strings.Fields(b.Flags)[0]
		if bySystem[system]++; bySystem[system] > 8 || names[b.Name] || systemfile.IsReady(system) == b.Outside {
			t.Errorf("%s: a repeated name, an unknown system, or the ninth bug of %s", b.Name, system)
		}
		if names[b.Name] = true; !neutral.MatchString(b.Flags) {
			t.Errorf("%s: the flags %q guide the search", b.Name, b.Flags)
		}
	}
}

func TestAnOutsideEntryNamesTheFileThatItLacks(t *testing.T) {
	system := filepath.Join(t.TempDir(), "kv.yaml")
	if err := os.WriteFile(system, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	b := bug{Outside: true, Flags: system + " --set a=b", Fix: "no/such-1.0"}
	if got := b.missing(); got != b.Fix {
		t.Errorf("missing %q, want %q", got, b.Fix)
	}
	if b.Outside = false; b.missing() != "" {
		t.Error("an entry was skipped although make builds its programs")
	}
}

func TestOnlyTheSameFailureRejectsAFind(t *testing.T) {
	before, after := fix.Rate{Failed: 10, Tries: 14}, fix.Rate{Tries: 20}
	for want, tested := range map[string]fix.Result{
		"1.2.3: fixed (10 of 14, then 0 of 20)":                         {Outcome: fix.Fixed, Old: before, New: after},
		"1.2.3: fixed, with another violation (10 of 14, then 0 of 20)": {Outcome: fix.FixedBut, Old: before, New: after},
		"1.2.3: unknown":                       {Outcome: fix.Unknown},
		"1.2.3: has another violation instead": {Outcome: fix.OtherViolation},
		"":                                     {Outcome: fix.NotFixed},
		"1.2.3: no verdict":                    {},
	} {
		if got, same := describeFix(bug{Fix: "bin/my-kv-1.2.3"}, tested); got != want || same != (want == "") {
			t.Errorf("%+v: got %q, %t; want %q", tested, got, same, want)
		}
	}
}

func TestASymptomNeedsItsFaults(t *testing.T) {
	b := bug{Symptom: regexp.MustCompile("stale-read.*faults:.*pause")}
	if run := (reports.SoakRun{Alike: "linearizable (stale-read)", Faults: []string{"kill", "pause"}}); !b.shownBy(run) {
		t.Error("the symptom was not recognized")
	}
	if b.shownBy(reports.SoakRun{Alike: "linearizable (stale-read)", Faults: []string{"bit-flip", "pause"}}) {
		t.Error("a damaged file was taken for it")
	}
	if b.shownBy(reports.SoakRun{Alike: "set (lost)", Faults: []string{"pause"}}) {
		t.Error("another failure was taken for it")
	}
	b.Symptom = regexp.MustCompile("nodes: 1;.*sync-freelist:false")
	if !b.shownBy(reports.SoakRun{Nodes: 1, Options: map[string]string{"sync-freelist": "false"}}) {
		t.Error("the nodes and options were not recognized")
	}
}

// updated returns a page after each of the changes has been written to it.
func updated(t *testing.T, text string, all []bug, changes ...rows) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, changed := range changes {
		if err := updatePage(path, all, changed); err != nil {
			t.Fatal(err)
		}
	}
	written, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(written)
}

func TestAPageCountsDefectsApartAndListsEachSoakOnce(t *testing.T) {
	all := []bug{{Name: "a", Defect: true, Unseen: true, Fixed: "x"}, {Name: "b", Fixed: "y"}, {Name: "c", Defect: true, Fixed: "x"}, {Name: "d"}}
	got := updated(t, "before\n"+begin+end+"after\n", all,
		rowsOf(all[0], result{found: true, took: 90 * time.Second, checked: "2.0: fixed", control: &outcomes{7, 2, 1}}),
		rowsOf(all[1], result{found: true, took: time.Minute, checked: "0 of 3"}),
		rowsOf(all[2], result{took: 30 * time.Minute}), // skips the soak of x, whose line must stay
	)
	want := "before\n" + begin +
		"\n### Defects\n\nRift found 1 of 2 defects.\n\n" + defectHead +
		"| `a` (new) |  | []() | 1.5 | 2.0: fixed |\n" +
		"| `c` |  | []() | missed in 30.0 | |\n" +
		"\n### Documented behaviour\n\n" +
		"Rift found 1 of 2 anomalies that follow from a store's settings or design (1 not run).\n\n" + bugHead +
		"| `b` |  | []() | 1.0 | 0 of 3 |\n" +
		"| `d` |  | []() | not run | |\n" +
		"\n### Fixed versions and safe settings\n\n" + fixedHead +
		"| `x` | 7 valid, 2 unknown, 1 invalid |\n" +
		"| `y` | not run |\n" +
		"\n" + end + "after\n"
	if got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestThePageMatchesTheList(t *testing.T) {
	all, err := parse(list)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile("../../../../docs/internals/gallery.md")
	if err != nil {
		t.Fatal(err)
	}
	if want := updated(t, string(text), all, nil); string(text) != want {
		t.Errorf("the page is stale; want:\n%s", want)
	}
}
