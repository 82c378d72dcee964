package stores

import (
	"testing"

	"rift/internal/history/crashstate"
	"rift/internal/search/soak/part"
	"rift/internal/search/trial/runspec"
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

func TestASoakWithAFixedLengthOfRunsHasNoEnumeration(t *testing.T) {
	for _, fixed := range []bool{false, true} {
		if _, e := enumerating(t, part.Part{}, runspec.Fixed{Time: fixed}); e.available() == fixed {
			t.Errorf("if the length is fixed (%t), its runs are available (%t)", fixed, e.available())
		}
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
