package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rift/harness/built"
	"rift/harness/need"
	"rift/internal/systemfile"
)

func TestMain(m *testing.M) { os.Exit(built.Main(m)) }

func listed(t *testing.T) []bug {
	t.Helper()
	all, err := readBugs()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestTheListsAreFair(t *testing.T) {
	neutral := regexp.MustCompile(`^\S+( --(bin|set|consistency-model) \S+)*$`)
	all := listed(t)
	for i, b := range all {
		if !neutral.MatchString(b.Flags) {
			t.Errorf("%s: the flags %q guide the search", b.Name, b.Flags)
		}
		system := strings.Fields(b.Flags)[0]
		if files, _ := filepath.Glob(filepath.Join("../../../..", system)); !systemfile.IsReady(system) && files == nil {
			t.Errorf("%s: unknown system %s", b.Name, system)
		}
		for _, other := range all[:i] {
			if other.Name == b.Name || other.Flags == b.Flags && other.Aside != b.Aside {
				t.Errorf("%s and %s have the same name, or share a soak although only one is set aside", b.Name, other.Name)
			}
		}
	}
}

func TestBugsSetAsideAndSettingsMustBeAskedFor(t *testing.T) {
	all := []bug{{Name: "a"}, {Name: "b", Aside: true}, {Name: "c", setting: true}}
	for _, test := range []struct{ set, only, want string }{
		{"tune", "", "a"},
		{"tune", ".", "ac"},
		{"tune", "b", ""},
		{"aside", "", "b"},
		{"all", "", "ab"},
		{"other", "", ""},
	} {
		bugs, err := pick(all, test.set, test.only)
		got := ""
		for _, b := range bugs {
			got += b.Name
		}
		if got != test.want || (err != nil) != (got == "") {
			t.Errorf("%+v: got %q, %v", test, got, err)
		}
	}
}

func TestARunMustHaveTheWholeSymptom(t *testing.T) {
	b := bug{Symptom: regexp.MustCompile("lost"), Unless: regexp.MustCompile("power"), Log: regexp.MustCompile("sealed")}
	sealed := []string{"sealed"}
	if !b.shownBy(run{Failure: "lost; faults: kill", Logged: sealed}) {
		t.Error("the symptom was not recognized")
	}
	for _, r := range []run{
		{Failure: "stale; faults: kill", Logged: sealed},
		{Failure: "lost; faults: power", Logged: sealed},
		{Failure: "lost; faults: kill"},
		{Failure: "lost; faults: bit-flip", Logged: sealed, Damaged: true},
	} {
		if b.shownBy(r) {
			t.Errorf("%+v was taken for the bug", r)
		}
		if planted := (bug{Planted: true}); planted.shownBy(r) == r.Damaged || planted.shownBy(run{}) {
			t.Errorf("a planted bug must be shown by %+v unless that has damage, and not by a valid run", r)
		}
	}
}

func TestEachProofShowsItsBug(t *testing.T) {
	need.Full(t)
	bugs := slices.DeleteFunc(listed(t), func(b bug) bool { return b.Proof == "" })
	program := built.Program(t, "rift")
	t.Chdir(need.Module(t))
	var targets []string
	for _, b := range bugs {
		targets = append(targets, b.Make)
	}
	if err := runMake(t.Context(), targets...); err != nil {
		t.Fatal(err)
	}
	for _, b := range bugs {
		t.Run(b.Name, func(t *testing.T) {
			const seeds = 20 // which ones fail depends on the compiler
			args := append(strings.Fields("sim "+b.Flags+" "+b.Proof), "--store", t.TempDir(), "--seed")
			for seed := 1; ; seed++ {
				cmd := exec.CommandContext(t.Context(), program, append(args, fmt.Sprint(seed))...)
				if output, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() == 1 {
					return
				} else if seed == seeds {
					t.Fatalf("%s is not invalid, nor is any lower seed: %v\n%s", cmd, err, output)
				}
			}
		})
	}
}
