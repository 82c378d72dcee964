package finding

import (
	"testing"
	"time"

	"rift/harness/history"
)

func TestRacesAreToldFromTimeLimits(t *testing.T) {
	hold := func(at, length time.Duration) history.Hold {
		return history.Hold{Time: at * time.Millisecond, For: length * time.Millisecond}
	}
	for name, c := range map[string]struct {
		holds []history.Hold
		race  bool
	}{
		"a short delay":                     {[]history.Hold{hold(0, 90), hold(100, 1)}, true},
		"a long delay":                      {[]history.Hold{hold(100, 20)}, false},
		"one that waits for a held thread":  {[]history.Hold{hold(0, 115), hold(100, 20)}, true},
		"one that is needed long after it":  {[]history.Hold{hold(0, 105), hold(100, 20)}, false},
		"one that ends before another does": {[]history.Hold{hold(0, 500), hold(100, 20)}, false},
	} {
		if got := delayOf(&history.Run{Holds: c.holds}).isRace(); got != c.race {
			t.Errorf("%s: race is %v, want %v", name, got, c.race)
		}
	}
}
