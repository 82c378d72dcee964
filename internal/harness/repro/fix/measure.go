package fix

import (
	"context"

	"rift/harness/history"
	"rift/internal/harness/finding"
	"rift/internal/harness/repro/replay"
	"rift/internal/harness/trial"
)

// A Measurement holds the tries of the build that a simulated run tested, and what they have shown.
type Measurement struct {
	Bug    Bug    `json:"bug"`
	Failed []bool `json:"failed"` // for each try with other timing
}

// Rate returns how often the build failed.
func (m Measurement) Rate() Rate { return Rate{failures(m.Failed), len(m.Failed)} }

// Measure tries the build that a simulated run tested with other timing, unless the run's [Record]
// already has enough such tries. If old is nil, the result has only what the run itself shows.
func Measure(ctx context.Context, p *trial.Pool, run *history.Run, symptoms []finding.Symptom, old *trial.Build) (Measurement, error) {
	t, err := testOf(p, run, symptoms)
	if err != nil {
		return Measurement{}, err
	}
	record := recordOf(run)
	t.old = old
	if err := t.resume(ctx, run, record.Old); err != nil || old == nil {
		return Measurement{*t.bug, t.tally.old}, err
	}
	for len(t.tally.old) < giveUp && failures(t.tally.old) < simulatedProof {
		t.pool.Showf("the old build: try %d of at most %d", len(t.tally.old)+1, giveUp)
		// It takes at least this many, so the result does not depend on the number of processors.
		more := min(t.pool.Jobs, simulatedProof-failures(t.tally.old), giveUp-len(t.tally.old))
		if err := t.tryOld(ctx, len(t.tally.old)+more); err != nil {
			return Measurement{}, err
		}
	}
	record.Old = t.measurement()
	record.save(p.Err, run)
	return *record.Old, nil
}

// testOf returns the test that a run failed, without builds.
func testOf(p *trial.Pool, run *history.Run, symptoms []finding.Symptom) (*test, error) {
	pattern, err := replay.Pattern(run)
	if err != nil {
		return nil, err
	}
	return newTest(p, pattern, symptoms)
}

// resume continues from an earlier measurement of the old build, or else describes the bug anew.
func (t *test) resume(ctx context.Context, run *history.Run, earlier *Measurement) error {
	if earlier == nil {
		t.pool.Showf("looking at the old build's file calls")
		return t.describe(ctx, run, t.old)
	}
	*t.bug, t.tally.old = earlier.Bug, earlier.Failed
	return nil
}

// measurement returns what the test has measured, or nil if that cannot be used again.
func (t *test) measurement() *Measurement {
	if !t.simulated() || len(t.tally.old) == 0 {
		return nil
	}
	return &Measurement{*t.bug, t.tally.old}
}
