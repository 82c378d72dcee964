package runspec

import (
	"strings"
	"testing"
	"time"
)

func TestWhatOfATestCanBeSimulated(t *testing.T) {
	usual := Options{System: "node", Workload: "register", Concurrency: "2n", Nodes: 5, Time: time.Minute, OpTimeout: time.Second, Seed: 7, Bugs: []string{"stale-read"}}
	for _, c := range []struct {
		name    string
		change  func(*Options)
		nemesis string // what is left
		missing string
		err     string
	}{
		{"all of it", func(o *Options) { o.Nemesis = []string{"kill:leader", "partition:ring+halves"} }, "kill:leader,partition:ring+halves", "", ""},
		{"no faults", func(*Options) {}, "", "", ""},
		{"some faults", func(o *Options) { o.Nemesis = []string{"cpu", "kill"} }, "kill", "cpu", ""},
		{"some of a plan", func(o *Options) { o.Plan = "at 1s kill one for 1s\nat 2s cpu one share=0.1 for 1s\n" }, "", "cpu", ""},
		{"none of its faults", func(o *Options) { o.Nemesis = []string{"cpu"} }, "", "", "none of the requested faults: cpu"},
		{"none of its plan", func(o *Options) { o.Plan = "# hot\nat 2s cpu one share=0.1 for 1s\n" }, "", "", "none of the requested faults: cpu"},
		{"another system", func(o *Options) { o.System = "etcd" }, "", "", "only `rift sim`"},
		{"a program of one's own", func(o *Options) { o.Program = "/bin/sh" }, "", "", "only `rift sim`"},
	} {
		asked := usual
		c.change(&asked)
		got, missing, err := asked.Simulable()
		if c.err != "" {
			if err == nil || !strings.Contains(err.Error(), c.err) {
				t.Errorf("%s: %v", c.name, err)
			}
			continue
		}
		if err != nil || strings.Join(got.Nemesis, ",") != c.nemesis || strings.Join(missing, ",") != c.missing || strings.Contains(got.Plan, "cpu") {
			t.Errorf("%s: %q, %q, without %q, %v", c.name, got.Nemesis, got.Plan, missing, err)
		}
		if chosen, err := New(got); err != nil || chosen.Test.Seed != 7 || chosen.Test.Concurrency != 10 || chosen.Test.Rate == 0 || len(chosen.Test.Bugs) != 1 {
			t.Errorf("%s: %+v, %v", c.name, chosen.Test, err)
		}
	}
}
