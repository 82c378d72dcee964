package nemesis

import (
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/nemesis/lossyfs"
)

func TestTriggersSurviveTheirText(t *testing.T) {
	const text = `after mkdir during start kill one for 1s
at 1s before write:"a b/#.log" nth 3 by n2 during recovery plus 5ms within 2s power all for 1s
at 1s on log:"saved \\d+" latest 1s power one for 1s
at 2s on fault:power pause one for 1s
at 3s on crash-point disk-error one op=call for 1s
at 4s after any disk-error one nth=2 for 1s
at 5s before sync stall 80ms kill one for 1s
at 5s before sync:log nth 2 straddle 400 power one loss=length for 1s
at 5s on send:"a vote" nth 2 by n1 to n2 hold-traffic one mode=message for 1s
at 6s on receive:0x00ff from clients kill leader for 1s
`
	plan, err := Expand(text, 1, time.Minute)
	if err != nil || Text(plan) != text || !NeedsDisk(plan[:1]) {
		t.Errorf("got %v and\n%s", err, Text(plan))
	}
}

func TestAMessageTriggerNeedsItsPeer(t *testing.T) {
	plan, err := Expand("on send:\"\\xff\" to n4 kill one for 1s\nat 1s on receive kill one for 1s", 1, time.Minute)
	if err != nil || plan[0].Trigger.Match != "0xff" {
		t.Fatalf("got %v and\n%s", err, Text(plan))
	}
	if err := CheckNodes(plan, []string{"n1", "n2", "n3"}); err == nil || !strings.Contains(err.Error(), `"n4"`) {
		t.Errorf("a peer that does not exist: %v", err)
	}
	if err := Fit(plan[1:], Setting{Test: history.Test{Nodes: 1}}); err == nil || !strings.Contains(err.Error(), "from clients") {
		t.Errorf("a single node: %v", err)
	}
}

func TestAWrongTriggerNamesItsLine(t *testing.T) {
	for line, want := range map[string]string{
		"on send:0xf kill":                          "pairs of hexadecimal digits",
		"on send to leader kill":                    `invalid to "leader"`,
		"on send from n2 kill":                      `"from" needs "on receive"`,
		"after sync to n2 kill":                     `"to" needs "on send"`,
		"on send to n2 kill n2":                     "both ends",
		"hold-traffic one mode=message":             "needs a message to wait for",
		"hold-traffic pair direction=outgoing":      `argument "direction"`,
		"hold-traffic leader late=0s":               "late",
		"close-connections mode=fin":                "reset, half",
		"after fsync kill":                          `invalid file call "fsync"`,
		"after write:[ kill":                        `invalid path "["`,
		"after write:/data/db kill":                 "within the data directory",
		"on log:( kill":                             `invalid log pattern "("`,
		"on fault:kil pause":                        `did you mean "kill"`,
		"on election kill":                          `invalid event "election"`,
		"on leader-change:n1 kill":                  "takes no pattern",
		"before sync after sync kill":               "one event",
		"after sync plus 1s stall 1s kill":          "only one of",
		"on leader-change stall 1s kill":            `"stall" needs a file call`,
		"nth 2 kill":                                `"nth" needs an event`,
		"before sync straddle 0 power":              "invalid straddle",
		"on leader-change straddle 9 power":         `"straddle" needs a file call`,
		"after sync nth 0 kill":                     "invalid nth",
		"after sync by leader kill":                 "must be one node",
		"after sync during boot kill":               `invalid during "boot"`,
		"after sync within 1s latest 1s kill":       "only one of",
		"on leader-change during recovery kill":     `"during" needs a file call`,
		"at 1s after sync during start kill one":    `cannot have "at"`,
		"after sync during start kill leader":       "no leader yet",
		"after sync during start partition halves":  `invalid fault "during start"`,
		"after sync disk-error one op=call":         `use "before"`,
		"on leader-change disk-slow one mode=call ": "needs a call to wait for",
	} {
		_, err := Expand("\n"+line+" for 1s", 1, time.Minute)
		if err == nil || !strings.HasPrefix(err.Error(), "plan line 2: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gave %v, want %q", line, err, want)
		}
	}
}

func TestRareAndUntriedPointsComeFirst(t *testing.T) {
	point := func(path string, seconds, kills int) history.PointCount {
		return history.PointCount{
			CrashPoint: history.CrashPoint{When: history.OnAfter, Call: "sync", Path: path, Stage: history.StageServing},
			Seconds:    seconds, Tried: map[string]int{"kill": kills},
		}
	}
	known := history.CrashPoints{point("rare", 2, 0), point("rare, tried", 2, 1), point("log", 60, 3), point("db", 50, 1)}
	p := history.PlannedFault{Kind: "kill", Target: One, Trigger: &history.Trigger{On: history.OnPoint, Within: history.Duration(10 * time.Second)}}
	r, again := history.Rand(1, "test"), 0
	for range 400 {
		waits := make(map[string]time.Duration)
		for _, s := range (chooser{p, "kill", known, known}).skips(r) {
			waits[s.Path] = s.For
		}
		if waits["rare"] != 0 || waits["db"] != 6*time.Second || waits["log"] != 9*time.Second {
			t.Fatalf("it waits %v", waits)
		}
		if waits["rare, tried"] != math.MaxInt64 {
			again++
		}
	}
	if again < 70 || again > 130 {
		t.Errorf("a point that was tried once is taken %d times in 400, want a quarter", again)
	}
}

// A fault skips most rare points that have been tried, so it would never fire if all were rare.
func TestFailedStartsDoNotMakeFrequentPointsRare(t *testing.T) {
	point := func(stage string, seconds int) history.PointCount {
		return history.PointCount{CrashPoint: history.CrashPoint{When: history.OnBefore, Call: "write", Path: "log", Stage: stage}, Seconds: seconds}
	}
	known := history.CrashPoints{point(history.StageServing, 800), point(history.StageRecovery, 1700)}
	p := history.PlannedFault{Kind: "kill", Trigger: &history.Trigger{On: history.OnPoint, Stage: history.StageServing}}
	if rare, frequent := (chooser{p, "kill", nil, known}).split(); len(rare) != 0 || len(frequent) != 1 {
		t.Errorf("rare: %v; frequent: %v", rare, frequent)
	}
}

// Rare points come in a series, of which a fault hits the first that it takes.
func TestASeriesOfPointsIsSweptToItsEnd(t *testing.T) {
	const length = 30
	serving := history.CrashPoint{When: history.OnBefore, Stage: history.StageServing}
	known := history.CrashPoints{{CrashPoint: serving, Seconds: 1000}}
	for i := range length {
		serving.Path = strconv.Itoa(i)
		known = append(known, history.PointCount{CrashPoint: serving, Seconds: 2, Tried: map[string]int{}})
	}
	r := history.Rand(1, "test")
	for range 2 * length {
		kind := []string{"kill", "power"}[r.IntN(2)]
		skips := chooser{history.PlannedFault{Trigger: &history.Trigger{On: history.OnPoint}}, kind, known, known}.skips(r)
		for _, p := range known[1:] {
			if !slices.ContainsFunc(skips, func(s lossyfs.Skip) bool { return s.Path == p.Path }) {
				p.Tried[kind]++
				break
			}
		}
	}
	if last := known[length]; last.Tries() == 0 {
		t.Errorf("%d faults did not reach the last of %d points: %v", 2*length, length, known)
	}
}

func TestACrashFallsDeepIntoARecovery(t *testing.T) {
	point := func(path, stage string, most int) history.PointCount {
		return history.PointCount{
			CrashPoint: history.CrashPoint{When: history.OnBefore, Call: "write", Path: path, Stage: stage},
			Seconds:    1, Most: most, Tried: map[string]int{"kill": 1},
		}
	}
	known := history.CrashPoints{point("lock", history.StageRecovery, 1), point("db", history.StageRecovery, 100), point("db", history.StageServing, 0)}
	p := history.PlannedFault{Kind: "kill", Target: One, Trigger: &history.Trigger{On: history.OnPoint, Within: history.Duration(time.Second)}}
	r, late := history.Rand(1, "test"), 0
	for range 400 {
		var f lossyfs.Filter
		chooser{p, "kill", known, known}.choose(r, &f)
		for _, s := range f.Skip {
			switch {
			case s.Calls == 0:
			case s.Path != "db" || s.Stage != history.StageRecovery || s.For != 0 || s.Calls >= 100 || !f.OnlyListed:
				t.Fatalf("it skips %+v", s)
			case s.Calls >= 50:
				late++
			}
		}
	}
	if late < 180 || late > 270 {
		t.Errorf("%d of 400 crashes are in the second half of the recovery, want about 225", late)
	}
}

func TestATryOnASingleNodeDoesNotCountForACluster(t *testing.T) {
	known := history.CrashPoints{{Tried: map[string]int{action("kill", 1, 1): 2, action("kill", 1, 3): 1}}}
	if got := withPeers(known); got[0].Tries() != 1 || known[0].Tries() != 3 {
		t.Errorf("got %v from %v", got, known)
	}
}

func TestALagLastsAboutHalfOfTheRun(t *testing.T) {
	choices, err := ParseChoices([]string{Lag})
	if err != nil {
		t.Fatal(err)
	}
	for seed := range int64(20) {
		for _, plan := range [][]history.PlannedFault{Swarm(seed, time.Minute, choices), Schedule(seed, time.Minute, choices)} {
			if _, err := Expand(Text(plan), seed, time.Minute); err != nil || len(plan) != 2 {
				t.Fatalf("seed %d: %v in\n%s", seed, err, Text(plan))
			}
			if last := plan[1]; time.Duration(last.For) < 15*time.Second || time.Duration(last.At+last.For) > 56*time.Second {
				t.Errorf("seed %d: the last is %s", seed, last)
			}
		}
	}
	if Fit([]history.PlannedFault{{Kind: Lag, Target: One}}, Setting{Test: history.Test{Nodes: 2}}) == nil {
		t.Error("it fits two nodes")
	}
}

func TestSwarmsSweepCrashPoints(t *testing.T) {
	choices, err := ParseChoices([]string{"kill", "partition", CrashPoints})
	if err != nil {
		t.Fatal(err)
	}
	seen := make(map[string]int)
	for seed := range int64(40) {
		plan := TakeTurns(Swarm(seed, 20*time.Second, choices), 20*time.Second)
		again, err := Expand(Text(plan), seed, 20*time.Second)
		if err != nil || len(again) != len(plan) {
			t.Fatalf("seed %d: %v in\n%s", seed, err, Text(plan))
		}
		for _, f := range plan {
			if f.Trigger != nil {
				seen[f.Kind+" "+f.Trigger.Stage]++
			}
		}
	}
	if len(seen) != 4 || seen["kill "] == 0 || seen["kill start"] == 0 || seen["kill recovery"] == 0 || seen["kill serving"] < 100 {
		t.Errorf("the swarms have %v, want only kills, in every stage", seen)
	}
	fitting := func(own bool) bool {
		return slices.ContainsFunc(Fitting(Setting{Test: history.Test{Nodes: 3}, OwnDisk: own}), func(c Choice) bool { return c.Kind.Name == CrashPoints })
	}
	if !fitting(false) || fitting(true) {
		t.Error("crash points must fit exactly the runs that may have lossy disks")
	}
}

func TestRanWaitsForTheSamePoint(t *testing.T) {
	point := history.CrashPoint{When: history.OnAfter, Call: "write", Path: "snap/[#].tmp", Stage: history.StageServing}
	const at = 15 * time.Second
	for _, c := range []struct {
		planned string
		event   history.Event
		want    string
	}{
		{"on crash-point plus 5ms", history.Event{Rare: true, Lead: 2 * time.Second, Nth: 3}, `at 3s after write:"snap/\\[#].tmp" nth 3 by n2 during serving plus 5ms within 5s kill n2 for 1s`},
		{"after any nth 900", history.Event{Lead: time.Second, Nth: 30}, `at 5s after write:"snap/\\[#].tmp" by n2 during serving within 3s kill n2 for 1s`},
		{"", history.Event{Nearest: true, Rare: true, Lead: time.Second, Nth: 40}, `at 4s after write:"snap/\\[#].tmp" nth 24 by n2 during serving latest 4s kill n2 for 1s`},
		{"", history.Event{Nearest: true, Nth: 1}, "at 5s kill n2 for 1s"},
	} {
		plan, err := Expand("at 1s "+c.planned+" kill one for 1s", 1, time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		c.event.Node, c.event.Point, c.event.Time = "n2", point, at
		text := Ran(plan, []history.Evidence{{Fault: 1, Step: history.StepInject, Time: at, Nodes: []string{"n2"}, Proven: true, Event: &c.event}}, 10*time.Second)
		ran, err := Expand(text, 1, time.Minute)
		if err != nil || Text(ran) != c.want+"\n" {
			t.Fatalf("%q ran as %s(%v), want %s", c.planned, text, err, c.want)
		}
		if tr := ran[0].Trigger; tr != nil && !lossyfs.Matches(tr.Match, point.Path) {
			t.Errorf("%s does not match %s", tr.Match, point.Path)
		}
	}
}

func TestCrashPointsMerge(t *testing.T) {
	a, b := history.CrashPoint{Path: "a"}, history.CrashPoint{Path: "b"}
	first := history.CrashPoints{{CrashPoint: a, Count: 5, Seconds: 1, Tried: map[string]int{"kill": 1}}}
	sum := first.Merge(history.CrashPoints{{CrashPoint: a, Count: 1, Seconds: 1, Tried: map[string]int{"kill": 2}}, {CrashPoint: b, Count: 1}})
	want := history.CrashPoints{{CrashPoint: b, Count: 1}, {CrashPoint: a, Count: 6, Seconds: 2, Tried: map[string]int{"kill": 3}}}
	if !reflect.DeepEqual(sum, want) || first[0].Tries() != 1 {
		t.Errorf("the sum is %+v, and the first list became %+v", sum, first)
	}
}
