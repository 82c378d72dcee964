package main

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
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
	all := []bug{{Name: "a"}, {Name: "b", Aside: true}, {Name: "c", setting: true}, {Name: "d", replicated: true}, {Name: "e", onlyDeep: true}}
	for _, test := range []struct{ set, only, want string }{
		{"tune", "", "a"},
		{"tune", ".", "ac"},
		{"tune", "b", ""},
		{"aside", "", "b"},
		{"all", "", "ab"},
		{"other", "", ""},
	} {
		bugs, err := pick(all, generalList, test.set, test.only)
		got := ""
		for _, b := range bugs {
			got += b.Name
		}
		if got != test.want || (err != nil) != (got == "") {
			t.Errorf("%+v: got %q, %v", test, got, err)
		}
	}
	if bugs, _ := pick(all, replicationList, "all", ""); len(bugs) != 1 || bugs[0].Name != "d" {
		t.Errorf("got %v, want only the replicated bug", bugs)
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

// The proofs of replication.yaml need Docker and many minutes, so only -prove runs them.
func TestEachProofShowsItsBug(t *testing.T) {
	need.Full(t)
	bugs := slices.DeleteFunc(listed(t), func(b bug) bool { return b.Proof == "" || b.replicated || !b.Planted })
	program := built.Program(t, "rift")
	t.Chdir(need.Module(t))
	for _, b := range bugs {
		t.Run(b.Name, func(t *testing.T) {
			if _, err := b.find(t.Context(), program, t.TempDir()); err != nil {
				t.Fatal(err)
			}
		})
	}
}

func TestOnlyTheBugsOwnAnomalyFailsTheControlOfAReplicatedStore(t *testing.T) {
	b := bug{Shows: regexp.MustCompile(lostWrite), Log: regexp.MustCompile("promoted"), replicated: true}
	stale, both := run{Failure: "stale", Shows: []string{staleRead}}, run{Failure: "stale", Shows: []string{lostWrite, staleRead}}
	if b.failsControl(stale) || !b.failsControl(both) || b.failsControl(run{}) {
		t.Error("a control must fail with a lost write, and only then")
	}
	if b.shownBy(both) {
		t.Error("a lost write without a failover was taken for the bug")
	}
	if both.Logged = []string{"promoted"}; !b.shownBy(both) {
		t.Error("a stale read hid the lost write")
	}
	if b.Minority = true; b.shownBy(both) {
		t.Error("a run counted although the power of a minority did not fail")
	}
	if b.replicated = false; !b.failsControl(stale) {
		t.Error("any violation must fail another control")
	}
}

func TestAThirdOfTheReplicationFaultsIsSetAsideByTheRule(t *testing.T) {
	faults := slices.DeleteFunc(listed(t), func(b bug) bool { return !b.replicated || b.Planted })
	left := (len(faults) + 1) / 3
	soaks := make(map[string][]bug)
	for _, b := range faults {
		hash := fmt.Sprintf("%x", sha256.Sum256([]byte(b.Flags)))
		soaks[hash] = append(soaks[hash], b)
	}
	inView := []string{"patroni-lost-writes", "galera-lost-commits", "redis-cluster-lost-writes", "sentinel-lost-writes"}
	for _, hash := range slices.Sorted(maps.Keys(soaks)) {
		bugs := soaks[hash]
		aside := len(bugs) <= left && !slices.ContainsFunc(bugs, func(b bug) bool { return slices.Contains(inView, b.Name) })
		if aside {
			left -= len(bugs)
		}
		if bugs[0].Aside != aside {
			t.Errorf("%s: aside must be %t", bugs[0].Name, aside)
		}
	}
}

func TestTheDeepListBorrowsBugsFromTheOthers(t *testing.T) {
	all := []bug{{Name: "a"}, {Name: "b", Deep: true}, {Name: "c", Deep: true, replicated: true}, {Name: "d", onlyDeep: true}}
	for list, want := range map[string]string{generalList: "ab", replicationList: "c", deepList: "bcd"} {
		bugs, err := pick(all, list, "all", "")
		got := ""
		for _, b := range bugs {
			got += b.Name
		}
		if got != want {
			t.Errorf("%s: got %q, %v, want %q", list, got, err, want)
		}
	}
}

func TestAThirdOfThePlantedDeepBugsIsSetAsideByTheRule(t *testing.T) {
	bugs := slices.DeleteFunc(listed(t), func(b bug) bool { return !b.onlyDeep || !b.Planted })
	hash := func(b bug) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(b.Flags))) }
	slices.SortFunc(bugs, func(a, b bug) int { return strings.Compare(hash(a), hash(b)) })
	for i, b := range bugs {
		if aside := i < len(bugs)/3; b.Aside != aside {
			t.Errorf("%s: aside must be %t", b.Name, aside)
		}
	}
}
