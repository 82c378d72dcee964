package soak

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/trial"
)

func expect(t *testing.T, r *ledger.Soak, gate checker.Verdict, counts ledger.Counts) {
	t.Helper()
	if r.Gate() != gate || r.Counts != counts {
		t.Fatalf("%s with %s (%s); want %s with %s", r.Gate(), r.Counts, r.Reason, gate, counts)
	}
}

func TestAResumedSoakRepeatsWhatDidNotFinish(t *testing.T) {
	for _, failure := range []error{harness.ErrInterrupted, trial.ErrTimeout, errors.New("the worker died")} {
		ctx, stop := context.WithCancel(t.Context())
		s := newSoak(t, &standIn{run: func(_ context.Context, number int) (string, error) {
			if number == 3 && ctx.Err() == nil {
				stop()
				return "", failure
			}
			return map[int]string{3: "third"}[number], nil
		}}, 4, 1)
		if err := s.Work(ctx); err != nil || (s.Record.Gate() == checker.Valid) != (failure == harness.ErrInterrupted) {
			t.Errorf("after %q, the gate is %s (%v)", failure, s.Record.Gate(), err)
		}
		expect(t, work(t, resumed(t, s)), checker.Invalid, ledger.Counts{Valid: 3, Invalid: 1})
	}
}

// A kill leaves an old summary, and any part of the ledger after it.
func TestAKilledSoakLosesNoFailure(t *testing.T) {
	var summary []byte
	subject := new(standIn)
	s := newSoak(t, subject, 3, 1)
	subject.run = func(_ context.Context, number int) (_ string, err error) {
		if summary == nil {
			summary, err = os.ReadFile(filepath.Join(s.Dir, ledger.File))
		}
		return map[int]string{2: "second"}[number], err
	}
	work(t, s)
	path := filepath.Join(s.Dir, ledger.EntriesFile)
	entries, _ := os.ReadFile(path)
	for size := len(entries); size > 0; size -= 131 {
		if err := errors.Join(os.WriteFile(path, entries[:size], 0o644), os.WriteFile(filepath.Join(s.Dir, ledger.File), summary, 0o644)); err != nil {
			t.Fatal(err)
		}
		expect(t, work(t, resumed(t, s)), checker.Invalid, ledger.Counts{Valid: 2, Invalid: 1})
		if _, err := ledger.Scan(s.Dir, 0, func(ledger.Entry) {}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestEvidenceCountsOnlyForItsBuild(t *testing.T) {
	subject := &standIn{program: filepath.Join(t.TempDir(), "program"), required: []string{"2"}}
	rebuild := func(_ context.Context, n int) (string, error) {
		return "", os.WriteFile(subject.program, fmt.Append(nil, n), 0o644)
	}
	s := newSoak(t, subject, 2, 1)
	expect(t, work(t, s), checker.Valid, ledger.Counts{Valid: 2})
	expect(t, work(t, resumed(t, s)), checker.Valid, ledger.Counts{Valid: 2})
	_, _ = rebuild(t.Context(), 0)
	expect(t, work(t, resumed(t, s)), checker.Unknown, ledger.Counts{Valid: 2}) // they are runs 3 and 4

	subject.required, subject.run = nil, rebuild
	if r := work(t, newSoak(t, subject, 1, 1)); r.Gate() != checker.Unknown || !strings.Contains(r.Reason, "program changed while it ran") {
		t.Errorf("%s: %s", r.Gate(), r.Reason)
	}

	subject.run, s = everyTenth, newSoak(t, subject, 10, 1)
	work(t, s)
	subject.run = nil
	_, _ = rebuild(t.Context(), 0)
	expect(t, work(t, resumed(t, s)), checker.Invalid, ledger.Counts{Valid: 10, Invalid: 1})
}

func TestARunIsStoppedWhenTheTimeIsUp(t *testing.T) {
	s := newSoak(t, &standIn{run: func(ctx context.Context, _ int) (string, error) {
		<-ctx.Done()
		return "", harness.ErrInterrupted
	}}, 0, 1)
	const usual = history.Duration(time.Hour)
	s.Record.Time, s.Record.Runs = history.Duration(time.Millisecond), []ledger.Run{{Number: 1, Outcome: ledger.OutcomeValid, Took: usual}}
	expect(t, work(t, s), checker.Valid, ledger.Counts{Valid: 1, Interrupted: 1})
	if s.Record.State != ledger.Done || s.seemsToHang(ledger.Run{Took: 2 * usual}) || !s.seemsToHang(ledger.Run{Took: 11 * usual}) {
		t.Errorf("the soak is %s, or does not tell a slow run from a hung one", s.Record.State)
	}
}

func TestASearchRunsTheSeedsThatItsRecordLacks(t *testing.T) {
	s := newSoak(t, &standIn{run: func(context.Context, int) (string, error) { return "", errors.New("no") }}, 5, 2)
	s.Record.Seeds = "1..5"
	for _, n := range []int{2, 3, 5} {
		s.Record.Runs = append(s.Record.Runs, ledger.Run{Number: n, Seed: int64(n), Outcome: ledger.OutcomeValid})
	}
	var got []string
	for _, r := range work(t, s).Runs {
		got = append(got, fmt.Sprint(r.Seed, " ", r.Outcome))
	}
	if want := []string{"1 unmade", "2 valid", "3 valid", "4 unmade", "5 valid"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if files, _ := os.ReadDir(s.Dir); len(files) > 0 || !strings.Contains(s.Record.Reason, "2 seeds did not run to the end") {
		t.Errorf("it has left %v, and says: %s", files, s.Record.Reason)
	}
}

func TestALongSoakKeepsASmallRecordAndEveryFinding(t *testing.T) {
	const runs = 2500
	s := newSoak(t, &standIn{run: func(ctx context.Context, number int) (string, error) {
		if number == 501 {
			return "once", nil
		}
		return everyTenth(ctx, number)
	}}, runs, trial.MaxJobs)
	s.Record.Flags = map[string]string{"give-up": "15m"} // or each run would add up the costs of all others
	r, counts := work(t, s), ledger.Counts{Valid: runs*0.9 - 1, Invalid: runs*0.1 + 1}
	if files, _ := os.ReadDir(s.Dir); max(len(r.Runs), len(files)) > 1.3*ledger.RecentRuns {
		t.Errorf("it lists %d runs, and has %d files", len(r.Runs), len(files))
	}
	for i, gate := range []checker.Verdict{checker.Invalid, checker.Valid} {
		s = resumed(t, s)
		s.Record.Listed = append(s.Record.Listed, r.Failures[i].ID)
		expect(t, work(t, s), gate, counts)
	}
	ended := make(map[int]bool)
	_, err := ledger.Scan(s.Dir, 0, func(e ledger.Entry) {
		if e.Run != nil && e.Run.Ended() {
			ended[e.Run.Number] = true
		}
	})
	if len(ended) != runs {
		t.Errorf("the ledger has %d runs (%v)", len(ended), err)
	}
}
