package registers

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"rift/checker/internal/breach"
	"rift/checker/internal/checkertest"
	"rift/checker/linear"
	"rift/checker/verdict"
	"rift/harness/history"
)

// TestScenarios holds each checker against a history for each of its anomalies, and near misses.
func TestScenarios(t *testing.T) {
	checkertest.Scenarios(t, map[string]func(name string) verdict.Checker{
		"backup":      func(string) verdict.Checker { return Backup{Damaged: []string{"n3"}} },
		"causal":      func(string) verdict.Checker { return Causal{Convergent: true} },
		"durability":  func(name string) verdict.Checker { return Durability{EachNode: strings.Contains(name, "member")} },
		"sequential":  func(string) verdict.Checker { return Sequential{} },
		"sessions":    sessionsOf,
		"stale-bound": func(string) verdict.Checker { return StaleBound{Bound: 100 * time.Millisecond} },
	})
}

// sessionsOf asks for the guarantee that the scenario is named for, or for all.
func sessionsOf(name string) verdict.Checker {
	for _, p := range sessionGuarantees {
		if strings.HasSuffix(name, p.Kind) {
			return Sessions{Only: []string{p.Kind}}
		}
	}
	return Sessions{}
}

// TestWhatIsFoundIsNotLinearizable compares the quick checkers of registers with the slow one.
func TestWhatIsFoundIsNotLinearizable(t *testing.T) {
	draw := func(r *rand.Rand) history.History { return checkertest.Arbitrary(r, checkertest.RegisterAnswers()) }
	for _, a := range []checkertest.Aspects{
		{Quick: StaleBound{}, Kinds: []string{tooStale, breach.PhantomValue}},
		{Quick: Durability{}, Kinds: []string{breach.LostWrite, breach.PhantomValue}},
	} {
		a.Whole, a.Draw = linear.Linearizable{Model: linear.Register()}, draw
		a.Run(t)
	}
}
