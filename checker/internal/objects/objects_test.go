package objects

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"rift/checker/internal/checkertest"
	"rift/checker/linear"
	"rift/checker/verdict"
	"rift/harness/history"
)

// TestScenarios holds each checker against a history for each of its anomalies, and near misses.
func TestScenarios(t *testing.T) {
	checkertest.Scenarios(t, map[string]func(name string) verdict.Checker{
		"bank":             func(name string) verdict.Checker { return Bank{Overdraft: !strings.Contains(name, "overdrawn")} },
		"counter-bounds":   func(string) verdict.Checker { return CounterBounds{} },
		"echo":             func(string) verdict.Checker { return Echo{} },
		"eventual-counter": func(string) verdict.Checker { return EventualCounter{} },
		"election":         func(string) verdict.Checker { return Election{} },
		"mutual-exclusion": func(name string) verdict.Checker {
			return MutualExclusion{Fenced: true, Leased: strings.Contains(name, "leased")}
		},
		"revisions": func(name string) verdict.Checker {
			return Revisions{Watched: strings.Contains(name, "watched"), PerKey: strings.Contains(name, "per-key")}
		},
		"sync": func(string) verdict.Checker { return Sync{} },
		"total-queue": func(name string) verdict.Checker {
			return TotalQueue{FIFO: !strings.Contains(name, "unordered"), AtLeastOnce: strings.Contains(name, "at-least-once")}
		},
		"ttl":        func(string) verdict.Checker { return TTL{Bound: 5 * time.Second} },
		"scenarios":  func(string) verdict.Checker { return Scenarios{} },
		"unique-ids": func(string) verdict.Checker { return UniqueIDs{} },
	})
}

// TestWhatIsFoundIsNotLinearizable compares the quick checkers of objects with the slow one.
func TestWhatIsFoundIsNotLinearizable(t *testing.T) {
	for _, a := range []checkertest.Aspects{
		{
			Quick: TotalQueue{FIFO: true}, Whole: linear.Linearizable{Model: linear.Queue()},
			Draw:  func(r *rand.Rand) history.History { return checkertest.Arbitrary(r, checkertest.UniqueValues()) },
			Kinds: []string{queueLost, queueUnexpected, queueDuplicated, queueReordered, queueNotEmpty},
		},
		{
			Quick: MutualExclusion{Fenced: true}, Whole: linear.Linearizable{Model: linear.FencedLock()},
			Draw: func(r *rand.Rand) history.History {
				return checkertest.Arbitrary(r, checkertest.Answers["fenced-lock"])
			},
			Kinds: []string{twoHolders, fenceReused},
		},
		{
			Quick: CounterBounds{}, Whole: linear.Linearizable{Model: linear.Counter(0)},
			Draw:  func(r *rand.Rand) history.History { return checkertest.Arbitrary(r, checkertest.Answers["counter"]) },
			Kinds: []string{tooLow, tooHigh},
		},
	} {
		a.Run(t)
	}
}
