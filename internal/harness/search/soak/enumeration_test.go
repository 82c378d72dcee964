package soak

import (
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/harness/runspec"
	"rift/internal/harness/search/part"
	"rift/internal/history/crashstate"
	"rift/reports"
)

// enumerating returns a soak of the reference node on real nodes.
func enumerating(t *testing.T, p part.Part, fixed runspec.Fixed) (*reports.Soak, *Enumeration) {
	t.Helper()
	s := newSeries([]string{"set"})
	s.Options.Fixed = fixed
	record := new(reports.Soak)
	e, err := s.Enumeration(&record.Enumeration, p)
	if err != nil {
		t.Fatal(err)
	}
	return record, e
}

func TestTheEnumerationSharesASoakWithOtherRuns(t *testing.T) {
	for name, tt := range map[string]struct {
		own, others, wanted int
		spent, limit        time.Duration
		due                 bool
	}{
		"at first":               {due: true},
		"after its head start":   {own: 9, spent: headStart},
		"after another run":      {own: 9, others: 1, spent: headStart, due: true},
		"after its third":        {own: 9, others: 2, spent: headStart + time.Minute},
		"at half of the runs":    {own: 2, wanted: 4},
		"early in a short one":   {own: 2, spent: 20 * time.Second, limit: time.Minute, due: true},
		"at half of a short one": {own: 2, spent: 30 * time.Second, limit: time.Minute},
	} {
		record, e := enumerating(t, part.Part{}, runspec.Fixed{})
		record.Runs, record.Wanted, record.Time = make([]reports.SoakRun, tt.own+tt.others), tt.wanted, history.Duration(tt.limit)
		record.Enumeration.Runs, record.Enumeration.Took = tt.own, history.Duration(tt.spent)
		record.Worked = history.Duration(tt.spent + time.Duration(tt.others)*time.Minute)
		if e.due(record, 1) != tt.due {
			t.Errorf("%s: due is %t", name, !tt.due)
		}
	}
	record, e := enumerating(t, part.Part{}, runspec.Fixed{})
	record.Worked, record.Enumeration.Took = history.Duration(time.Hour), history.Duration(time.Hour)
	if e.due(record, 2) || !e.due(record, 3) {
		t.Error("it should get a core to itself from three jobs on")
	}
	if record, e := enumerating(t, part.Part{}, runspec.Fixed{Time: true}); e.due(record, 1) {
		t.Error("it is due although the length of runs is fixed")
	}
}

func TestPartsShareOutTheSetups(t *testing.T) {
	whole, _ := enumerating(t, part.Part{}, runspec.Fixed{})
	var merged crashstate.Enumeration
	sum := 0
	for index := range 3 {
		record, _ := enumerating(t, part.Part{Index: index + 1, Count: 3}, runspec.Fixed{})
		merged.Merge(record.Enumeration)
		sum += len(record.Enumeration.Setups)
	}
	if want := len(whole.Enumeration.Setups); sum != want || len(merged.Setups) != want || want < 3 {
		t.Errorf("the parts have %d setups, and %d when merged; want %d", sum, len(merged.Setups), want)
	}
}
