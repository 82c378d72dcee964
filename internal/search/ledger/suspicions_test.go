package ledger

import (
	"testing"

	"rift/checker/verdict"
)

func TestSuspicionsAreGroupedAndChangeNoVerdict(t *testing.T) {
	const runs = RecentRuns + 50
	plain, s := &Soak{State: Done}, &Soak{State: Done}
	for number := 1; number <= runs; number++ {
		r := Run{Number: number, Outcome: OutcomeValid, Workload: "set", Dir: "dir", Thinned: number < 20}
		plain.Runs = append(plain.Runs, r)
		if number%2 == 0 {
			r.Suspicions = append(r.Suspicions, verdict.Suspicion{Anomaly: verdict.Anomaly{Kind: "frequent"}})
		}
		if number == 7 {
			r.Suspicions = append(r.Suspicions, verdict.Suspicion{Anomaly: verdict.Anomaly{Kind: "rare"}})
		}
		s.Runs = append(s.Runs, r)
	}
	plain.Sum()
	for _, omit := range []bool{false, true} {
		if omit && len(Omit(s, func(Run) bool { return true })) < 40 {
			t.Fatal("too few runs were omitted")
		}
		s.Sum()
		if g := s.Suspicions; len(g) != 2 || g[0].Runs != runs/2 || g[0].Run != 20 || g[1].Runs != 1 || g[1].Run != 7 {
			t.Errorf("with omitted runs %t: got %+v", omit, g)
		}
		if s.Verdict != verdict.Valid || s.Reason != plain.Reason {
			t.Errorf("got %s: %s; without suspicions: %s", s.Verdict, s.Reason, plain.Reason)
		}
	}
}
