package guarantee

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"rift/checker/verdict"
	"rift/internal/history/faultclass"
)

// trying returns a run of the workload values that has tried a feature once.
func trying(f verdict.Feature, worked bool) *sample {
	s := newSample("values", "kill")
	s.results[1].Exercised.Try(f, worked)
	return s
}

func TestACellNeedsEachFunctionThatCouldRefuteIt(t *testing.T) {
	deletes, hash := verdict.Feature{Kind: verdict.Function, Name: "delete"}, verdict.Feature{Kind: verdict.Field, Name: "hash"}
	for _, c := range []struct {
		more []*sample
		want string
	}{
		{[]*sample{trying(deletes, false)}, "a working function delete"},
		{[]*sample{trying(deletes, false), trying(deletes, true)}, "nothing"},
		{[]*sample{trying(hash, false)}, "nothing"},
	} {
		if got := missing(tableOf(append(slices.Collect(maps.Values(thorough())), c.more...)...), faultclass.None); got != c.want {
			t.Errorf("it lacks %q, want %q", got, c.want)
		}
	}
}

func TestReplicasNeedEachDeclaredRuleAndField(t *testing.T) {
	for _, kind := range []verdict.FeatureKind{verdict.Rule, verdict.Pattern, verdict.Field} {
		table := tableOf(trying(verdict.Feature{Kind: kind, Name: "term"}, false))
		if l := table.checklist(Cell{Guarantee: Replicas, Faults: faultclass.Network}, nil); !slices.Contains(l.Missing, Item{Test: Working, Of: string(kind) + " term"}) {
			t.Errorf("without the %s, it lacks only %v", kind, l.Missing)
		}
	}
}

func TestAStallOfWritesIsNoFailover(t *testing.T) {
	table := thoroughTable()
	if table.Exercised = nil; missing(table, faultclass.Crashes) != "a working failover" {
		t.Errorf("it lacks %q", missing(table, faultclass.Crashes))
	}
	if table.Scope.FailsOver = false; missing(table, faultclass.Crashes) != "nothing" {
		t.Errorf("with a fixed primary, it lacks %q", missing(table, faultclass.Crashes))
	}
}

func TestACellNeedsTheWritesOfWorkloadsThatWereLeftOut(t *testing.T) {
	table := thoroughTable()
	table.Scope.Unchecked, table.Scope.LeftOut = []string{"cas"}, []Workload{{Name: "register", Tests: []Name{Freshness}, Writes: []string{"cas", "write"}}}
	c := Find(table.Cells(), Durability, faultclass.Crashes)
	if missing(table, faultclass.Crashes) != "a workload with cas" || !strings.Contains(c.Remedy, "--workloads") || missing(table, faultclass.Network) != "nothing" {
		t.Errorf("got %+v", c)
	}
}
