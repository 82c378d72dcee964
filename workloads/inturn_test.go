package workloads

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/lastwrite"
)

// crashed runs a workload with one client. A crash follows one of its operations, and undoes it if
// loses is true. It returns the functions that the crash has tested, and the verdict.
func crashed(t *testing.T, load Workload, p Params, loses bool) (tested []string, v checker.Verdict) {
	w := &world{r: rand.New(rand.NewPCG(uint64(p.Seed), 5)), load: load.Name, lists: load.Name == listAppend.Name, now: make(map[string][]string)}
	crash := history.Evidence{Effects: []history.Effect{history.EffectKill, history.EffectDown}}
	last := 1 + w.r.IntN(3*stretch)
	var synced map[string][]string
	w.beforeEffect = func() {
		switch w.effects {
		case last - 1:
			synced = maps.Clone(w.now)
		case last:
			if end := w.h[len(w.h)-2]; end.Type == history.OK {
				crash.Time = end.Time + 1
			}
			if loses {
				w.now = synced
			}
		}
	}
	w.drive(load.Main(p), 1, 5*stretch)
	keys := lists.Filter(lists.AddOnce(nil, lists.Map(w.h, func(o history.Op) string { return o.Key })...), func(key string) bool { return key != "" })
	w.drive(load.Final(p, keys, params.Concurrency), params.Concurrency, 1<<30)
	for _, function := range lastwrite.Tested(&history.Run{History: w.h}, []history.Evidence{crash}, faultclass.Crashes) {
		tested = append(tested, function)
	}
	return tested, checker.Run(t.Context(), w.h, load.Checkers())[0].Verdict
}

func TestTheLossOfATestedWriteIsNoticed(t *testing.T) {
	for _, load := range lists.Filter(All, func(w Workload) bool { return len(w.Writes) > 0 }) {
		mixes := writeMix.Allowed[:1]
		if slices.ContainsFunc(load.Options, func(o history.Option) bool { return o.Name == writeMix.Name }) {
			mixes = writeMix.Allowed
		}
		for _, mix := range mixes {
			p, counts := params, make(map[string]int)
			p.Concurrency, p.Options = 1, map[string]string{writeMix.Name: mix, LargestOption: SmallValues}
			for p.Seed = range int64(40) {
				tested, v := crashed(t, load, p, true)
				if len(tested) == 0 || !slices.Contains(load.Writes, tested[0]) {
					continue
				}
				if counts[tested[0]]++; v == checker.Valid {
					t.Errorf("%s with mix %s and seed %d misses a lost %s", load.Name, mix, p.Seed, tested[0])
				}
			}
			if _, v := crashed(t, load, p, false); v != checker.Valid {
				t.Errorf("%s with mix %s is %v for a correct store", load.Name, mix, v)
			}
			for _, function := range load.Writes {
				if mix == mixes[len(mixes)-1] && counts[function] < 5 {
					t.Errorf("only %d crashes of %s have tested %s", counts[function], load.Name, function)
				}
			}
		}
	}
}
