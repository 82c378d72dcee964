package chart

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/prose"
	"rift/reports/internal/fault"
)

func TestClocksAreDrawnWhereTheyTurn(t *testing.T) {
	const s = time.Second
	drifts := func(at, wall time.Duration) history.ClockSample {
		return history.ClockSample{Time: at, Node: "n10", Wall: wall, WallRate: 1.5, MonotonicRate: 0.5, Monotonic: -wall}
	}
	samples := []history.ClockSample{
		{Time: 0, Node: "n10", WallRate: 1, MonotonicRate: 1},
		{Time: 0, Node: "n9", WallRate: 1, MonotonicRate: 1},
		{Time: 1 * s, Node: "n9", WallRate: 1, MonotonicRate: 1}, // nothing new
		drifts(1*s, 0), drifts(2*s, s/2), drifts(3*s, s), // one line
		{Time: 4 * s, Node: "n10", Down: true},
		{Time: 5 * s, Node: "n10", Wall: -time.Hour, WallRate: 1, Swing: time.Minute, MonotonicRate: 1},
		{Time: 5 * s, Node: "n9", WallRate: 1, MonotonicRate: 1},
	}
	lines, ranges := Clocks(samples)
	if len(lines) != 2 || lines[0].Node != "n9" || lines[1].Node != "n10" {
		t.Fatalf("got %+v", lines)
	}
	ns := func(list ...time.Duration) []int64 {
		out := make([]int64, len(list))
		for i, d := range list {
			out[i] = int64(d)
		}
		return out
	}
	want := ClockLine{
		Node: "n10", At: ns(0, s, 4*s, 5*s), Wall: ns(0, 0, 0, -time.Hour), WallRate: []float64{1, 1.5, 0, 1}, Swing: ns(0, 0, 0, time.Minute),
		Monotonic: ns(0, 0, 0, 0), MonotonicRate: []float64{1, 0.5, 0, 1},
	}
	if !reflect.DeepEqual(lines[1], want) {
		t.Errorf("got %+v, want %+v", lines[1], want)
	}
	if !reflect.DeepEqual(lines[0].At, ns(0, 5*s)) {
		t.Errorf("a clock that is true all the time has points at %v", lines[0].At)
	}
	furthest := ClockRange{Node: "n10", Ahead: 1500 * time.Millisecond, Behind: -time.Hour - time.Minute, Lost: -1500 * time.Millisecond, SlowestRate: 1, FastestRate: 1.5}
	if ranges[1] != furthest || !Skewed(ranges) || Skewed(ranges[:1]) {
		t.Errorf("got %+v, want %+v", ranges[1], furthest)
	}
}

// However long a run was, its page does not grow without end.
func TestClocksAreBounded(t *testing.T) {
	var samples []history.ClockSample
	for i := range 3 * maxClockPoints {
		samples = append(samples, history.ClockSample{Time: time.Duration(i) * time.Second, Node: "n1", Wall: time.Duration(i%2) * time.Hour, WallRate: 1, MonotonicRate: 1})
	}
	for i := range 2 * maxClocks {
		samples = append(samples, history.ClockSample{Node: strings.Repeat("x", i+3), WallRate: 1, MonotonicRate: 1})
	}
	lines, _ := Clocks(samples)
	if len(lines) != maxClocks || len(lines[0].At) > maxClockPoints || len(lines[0].At) < maxClockPoints/2 {
		t.Errorf("%d lines, the first with %d points", len(lines), len(lines[0].At))
	}
}

func view(at time.Duration, node, state string, term uint64) history.View {
	return history.View{Time: at * time.Second, Node: node, State: state, Term: term}
}

func TestBeliefsOfARun(t *testing.T) {
	first, second := view(1, "n1", "leader", 1), view(5, "n2", "leader", 2)
	first.Voters, second.Voters = []string{"n2", "n10", "n1"}, []string{"n2", "n1"}
	deposed := view(6, "n1", "leader", 1) // it tells what it knew; that is no change of members
	deposed.Voters = first.Voters
	run := &history.Run{
		Views: []history.View{first, view(1, "n2", "follower", 1), second, deposed, view(8, "n1", "follower", 2), view(9, "n2", "leader", 2)},
		Evidence: []history.Evidence{
			{Fault: 1, Kind: "partition", Step: history.StepInject, Time: 3 * time.Second, Links: [][2]string{{"n1", "n2"}, {"n2", "n1"}, {"n3", "n1"}}},
			{Fault: 1, Kind: "partition", Step: history.StepHeal, Time: 7 * time.Second},
			{Fault: 2, Kind: "delay", Step: history.StepInject, Links: [][2]string{{"n1", "n2"}}},
		},
	}
	b := NewRoles(run)
	const s = int64(time.Second)
	if want := []Period{{"n1 n2 n10", s, 5 * s}, {"n1 n2", 5 * s, 9 * s}}; !reflect.DeepEqual(b.Members, want) {
		t.Errorf("the members are %v, want %v", b.Members, want)
	}
	if want := []Period{{"n1 and n2", 5 * s, 8 * s}}; !reflect.DeepEqual(b.Rivals, want) {
		t.Errorf("two led at %v, want %v", b.Rivals, want)
	}
	if want := []fault.Cut{
		{Node: "n1", From: 3 * s, To: 7 * s, Peers: []string{"n2", "n3"}},
		{Node: "n2", From: 3 * s, To: 7 * s, Peers: []string{"n1"}},
		{Node: "n3", From: 3 * s, To: 7 * s, Peers: []string{"n1"}},
	}; !reflect.DeepEqual(b.Cuts, want) {
		t.Errorf("cut off were %v, want %v", b.Cuts, want)
	}
}

func TestCurvesKeepPeaksAndGaps(t *testing.T) {
	var l line
	for i := range 3000 {
		l.At, l.Value = append(l.At, int64(i)), append(l.Value, 1)
	}
	l.Value[1234], l.Value[2345] = 99, -1
	thin := l.thinned()
	peak, gap := 0, 0
	for i, v := range thin.Value {
		if v == 99 && thin.At[i] == 1234 {
			peak++
		}
		if v < 0 && thin.At[i] == 2345 {
			gap++
		}
	}
	if len(thin.At) > maxPoints || peak != 1 || gap != 1 {
		t.Errorf("%d points, %d peaks and %d gaps are left", len(thin.At), peak, gap)
	}
	list := Curves(&history.Run{Metrics: []history.MetricSample{
		{Time: 1, Node: "n1", Values: map[string]float64{"queue_length": 3, history.MetricMemory: 5}}, {Time: 2, Node: "n1", Down: true},
	}})
	if len(list) != 2 || list[0].Title != "queue length" || list[1].Unit != "bytes" || !reflect.DeepEqual(list[1].Lines[0].Value, []float64{5, -1}) {
		t.Errorf("got %+v", list)
	}
}

// TestQuantilesAreThoseOfASortedList compares the histograms with the slow way.
func TestQuantilesAreThoseOfASortedList(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 7))
	ops := make([]history.Operation, 20_000)
	byBucket := make(map[int][]int64)
	const length = 10 * time.Second
	bucket := bucketLength(length)
	for i := range ops {
		at := length * time.Duration(i) / time.Duration(len(ops))
		latency := time.Duration(1+r.ExpFloat64()*5000) * time.Microsecond
		ops[i] = history.Operation{F: "read", Type: history.OK, Invoked: at, Completed: at + latency}
		byBucket[int(at/bucket)] = append(byBucket[int(at/bucket)], latency.Microseconds())
	}
	p := NewLatency(ops, length)
	if len(p.Series) != 1 || p.Series[0].Total.Count != len(ops) {
		t.Fatalf("got %d series", len(p.Series))
	}
	for b, list := range byBucket {
		slices.Sort(list)
		for q, percent := range quantiles {
			exact := list[max(0, int(percent/100*float64(len(list))+0.5)-1)] // the nearest rank
			got := p.Series[0].Quantiles[q][b]
			if got < exact || float64(got) > float64(exact)*1.001+1 {
				t.Errorf("bucket %d: p%g is %d µs, the sorted list says %d µs", b, percent, got, exact)
			}
		}
	}
}

func TestBucketsAreRoundAndFew(t *testing.T) {
	for _, length := range []time.Duration{0, time.Second, time.Minute, time.Hour, 24 * time.Hour} {
		b := bucketLength(length)
		if n := length / b; n >= maxBuckets || n < maxBuckets/6 && b > 10*time.Millisecond {
			t.Errorf("a run of %s has %d buckets of %s", length, n, b)
		}
	}
}

func TestLeadersJoinViews(t *testing.T) {
	at := func(s int, node, state string, term uint64) history.View {
		return history.View{Time: time.Duration(s) * time.Second, Node: node, State: state, Term: term}
	}
	strips := lanes([]history.View{
		at(1, "n10", "leader", 1), at(1, "n2", "follower", 1), at(2, "n10", "leader", 1), at(2, "n2", "follower", 1),
		at(3, "n10", history.Unreachable, 0), at(3, "n2", "leader", 2), at(4, "n2", "leader", 3), at(5, "n2", "leader", 3),
	})
	got := ""
	for _, s := range strips {
		for _, sp := range s.Spans {
			got += s.Node + " " + sp.State + " " + prose.Seconds(time.Duration(sp.From)) + " to " + prose.Seconds(time.Duration(sp.To)) + "\n"
		}
	}
	want := "n2 follower 1 s to 3 s\nn2 leader 3 s to 4 s\nn2 leader 4 s to 5 s\nn10 leader 1 s to 3 s\nn10 unreachable 3 s to 5 s\n"
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	if list := leaderships(strips); len(list) != 3 || list[0].Node != "n10" || list[2].Term != 3 {
		t.Errorf("the reigns are %v", list)
	}
}
