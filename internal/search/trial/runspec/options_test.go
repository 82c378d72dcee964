package runspec

import (
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/system"
	"rift/workloads"
)

// TestBugsAskForOptionsThatThereAre keeps the options of planted bugs, which are not typed by
// anybody, from being misspelled.
func TestBugsAskForOptionsThatThereAre(t *testing.T) {
	asked := 0
	for _, make := range system.All {
		s := make("")
		for _, b := range s.Bugs() {
			w, err := FindWorkload(b.Workload)
			if err != nil {
				t.Errorf("%s: %v", b.Name, err)
			}
			if err := checkSet(b.Options, OptionsOf(w, s)); err != nil {
				t.Errorf("%s: %v", b.Name, err)
			}
			asked += len(b.Options)
		}
	}
	if asked == 0 {
		t.Error("no bug asks for an option")
	}
}

// TestABugComesWithWhatShowsIt asks for bugs alone, and for one under something else.
func TestABugComesWithWhatShowsIt(t *testing.T) {
	for _, b := range (system.Reference{}).Bugs() {
		o := Options{System: "node", Workload: "register", Bugs: []string{b.Name}}
		o.FillForBug()
		if o.Workload != b.Workload || !slices.Equal(o.Nemesis, b.Nemesis) || o.Plan != b.Plan || len(o.Set) != len(b.Options) {
			t.Errorf("%s: workload %s, faults %v, plan %q, options %v", b.Name, o.Workload, o.Nemesis, o.Plan, o.Set)
		}
	}
	o := Options{System: "node", Workload: "register", Bugs: []string{"dirty-abort"}, Nemesis: []string{"pause"}}
	o.Fixed.Workload = true
	if o.FillForBug(); o.Workload != "register" || !slices.Equal(o.Nemesis, []string{"pause"}) || len(o.Set) > 0 {
		t.Errorf("what was asked for became workload %s, faults %v, options %v", o.Workload, o.Nemesis, o.Set)
	}
}

func TestAWorkloadsOptionsAreTakenToo(t *testing.T) {
	w := workloads.Workload{Options: []history.Option{{Name: "keys"}}}
	options := OptionsOf(w, system.Redis{})
	if err := checkSet(map[string]string{"keys": "7", "appendfsync": "no"}, options); err != nil {
		t.Error(err)
	}
	if err := checkSet(map[string]string{"kyes": "7"}, options); err == nil || !strings.Contains(err.Error(), `did you mean "keys"?`) {
		t.Errorf("got %v", err)
	}
}

func TestNemesisNone(t *testing.T) {
	o := Options{
		System: "node", Concurrency: "1", Nodes: 3, Time: time.Minute, OpTimeout: time.Second,
		Bugs: []string{"stale-read"}, Nemesis: []string{"none"},
	}
	o.FillForBug()
	for _, o.Swarm = range []bool{false, true} {
		s, err := New(o)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := FromTest(s.Test, ""); err != nil || len(s.Faults())+len(again.Faults()) > 0 {
			t.Errorf("faults %v, and in a replay %v (%v)", s.Faults(), again.Faults(), err)
		}
	}
	o.Nemesis = []string{"kill", "none"}
	if _, err := New(o); err == nil || !strings.Contains(err.Error(), "none cannot be combined with faults") {
		t.Errorf("kill,none: %v", err)
	}
}

func TestWorkloadRaisesOnlyTheDefaultTimeout(t *testing.T) {
	for fixed, want := range map[bool]time.Duration{false: 3 * time.Second, true: time.Second} {
		o := Options{System: "network", Time: time.Second, OpTimeout: time.Second, Nodes: 3, Concurrency: "1", Fixed: Fixed{OpTimeout: fixed}}
		if err := o.FillForSystem(); err != nil {
			t.Fatal(err)
		}
		if s, err := New(o); err != nil || time.Duration(s.Test.OpTimeout) != want {
			t.Errorf("fixed %t: got %s, %v, want %s", fixed, time.Duration(s.Test.OpTimeout), err, want)
		}
	}
}

func TestWorkloadsThatNeedOneShardAreRefusedOnARing(t *testing.T) {
	for workload, fits := range map[string]bool{"bank": false, "prefix": false, "set": true} {
		w, _ := FindWorkload(workload)
		if err := (Options{Set: map[string]string{"placement": "ring"}}).checkNames(w, system.Sharded{}); (err == nil) != fits {
			t.Errorf("%s: %v, want it to fit: %t", workload, err, fits)
		}
	}
}

func TestASingleNodeGetsSeveralClients(t *testing.T) {
	for _, c := range []struct {
		nodes int
		given string
		want  int
	}{{1, "", minClients}, {3, "", 3}, {1, "concurrency", 1}, {1, "plan", 1}} {
		o := Options{System: "node", Workload: "register", Nodes: c.nodes, Concurrency: SimConcurrency, Time: time.Second, OpTimeout: time.Second}
		if o.Fixed = (Fixed{Nodes: true, Clients: c.given == "concurrency"}); c.given == "plan" {
			o.Plan = "\n"
		}
		if err := o.FillForSystem(); err != nil {
			t.Fatal(err)
		}
		if got, err := o.checkNumbers(); got != c.want {
			t.Errorf("%d nodes with --%s: %d clients, %v; want %d", c.nodes, c.given, got, err, c.want)
		}
	}
}
