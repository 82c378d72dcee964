package change

import (
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/tally"
)

func heldAt(places string) *history.Run {
	return &history.Run{Holds: lists.Map(strings.Fields(places), func(p string) history.Hold { return history.Hold{Place: p} })}
}

func TestSuspectsAreFunctionsOfBothBuilds(t *testing.T) {
	run := heldAt("wake-ups wake-ups wake-ups added+0x1 added+0x1 added+0x1 get+0x4 save+0x2 save+0x8 kv.py:7")
	for thread := range 5 { // it has more holds than save, but fewer for each thread
		run.Holds = append(run.Holds, history.Hold{Place: "get+0x4", Thread: 1 + thread})
	}
	base := heldAt("wake-ups get+0x5 removed+0x1 save+0x2 kv.py:7")
	if got := suspectsOf(run, base, []string{"removed", "get"}); got[0] != "get" {
		t.Errorf("got %v, want the known race in get first", got)
	}
	got := suspectsOf(run, base, nil)
	if !slices.Equal(lists.AddOnce(nil, got...), []string{"save", "get"}) {
		t.Errorf("got %v, want save and get", got)
	}
}

func TestTheTriesOfARareRace(t *testing.T) {
	test := history.Test{
		Nodes: 3, Engine: history.Native, Time: history.Duration(12 * time.Second),
		Plan: "at 4s kill leader for 1s\nat 10s kill leader for 1s\n",
	}
	unfinished := finding.Failure{Held: strings.Fields("a b c d e f")}
	all, err := newTries(nil, test, unfinished, finding.Want{})
	if err != nil {
		t.Fatal(err)
	}
	c := &comparison{tries: all, original: test, diverged: history.Duration(5 * time.Second), suspects: []string{"get", "save"}}
	holds := func() (all []string) {
		for n := 1; n <= 4; n++ {
			try, err := c.Timing(n, false)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, strings.Join(try.Holds, ","))
		}
		return all
	}
	if first, _ := c.Timing(1, false); first.Time != history.Duration(4*time.Second) || strings.Count(first.Plan, "kill") != 1 {
		t.Errorf("the short try takes %v, with\n%s", first.Time, first.Plan)
	}
	if got := holds(); !slices.Equal(got, []string{"", "", "", ""}) {
		t.Errorf("the first tries hold threads in %q, want anywhere", got)
	}
	if c.steer(tally.Tally{Tries: triesBeforeProbes}, 0); !slices.Equal(holds(), []string{"get", "save", "get", ""}) {
		t.Errorf("the probes hold threads in %q", holds())
	}
	if c.Narrow(&history.Run{Test: history.Test{Holds: []string{"save"}}}); !slices.Equal(holds(), []string{"save", "save", "save", "save"}) {
		t.Errorf("after a failure, the tries hold threads in %q, want save", holds())
	}
	if c.steer(tally.Tally{Failed: 1, Tries: 1 + triesBeforeProbes + passesToGiveUp}, 0); holds()[0] != "get" {
		t.Errorf("after further passes, the tries hold threads in %q, want all suspects", holds())
	}
}

func TestTheTriesOfARareFailureAreLonger(t *testing.T) {
	const length = history.Duration(10 * time.Second)
	generated := history.Test{Nodes: 3, Engine: history.Native, Time: length, Nemesis: []string{"kill"}}
	pattern := generated
	pattern.Nemesis, pattern.Plan = nil, "at 1s kill leader for 1s\n"
	all, err := newTries(nil, pattern, finding.Failure{}, finding.Want{})
	if err != nil {
		t.Fatal(err)
	}
	for own, factor := range map[tally.Tally]history.Duration{{Tries: 3}: 1, {Failed: 3, Tries: 4}: 1, {Failed: 2, Tries: 8}: 2, {Failed: 1, Tries: 90}: 4} {
		c := &comparison{tries: all, original: generated}
		c.steer(own, own.Tries)
		for _, onBase := range []bool{false, true} {
			if try, err := c.Timing(2, onBase); err != nil || try.Time != factor*length {
				t.Errorf("after %+v, a try takes %v (%v), want %v", own, try.Time, err, factor*length)
			}
		}
	}
}
