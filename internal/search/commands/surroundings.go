package commands

import (
	"math/rand/v2"
	"time"

	"rift/harness/history"
	"rift/internal/search/trial/runspec"
	"rift/internal/search/trial/suite"
)

// zones are far from UTC in both directions, and some are not a whole number of hours from it.
var zones = []string{"America/Los_Angeles", "America/St_Johns", "Asia/Kolkata", "Europe/Berlin", "Pacific/Kiritimati", "Pacific/Pago_Pago"}

// variety says which parts of its surroundings may differ between the runs of a program. Those that
// the user has chosen do not.
type variety struct {
	clock, zone, tests bool
	readings           int // see [history.Simulation]
}

// varietyOf returns the variety of a program with some options, given a run without delays.
func varietyOf(e history.Exec, o runspec.Options, like sample) variety {
	v := variety{clock: !o.Date.IsGiven(), zone: !suite.HasVariable(e, "TZ"), tests: like.Tests.Len() > 1 && suite.CanShuffle(e)}
	if v.clock {
		v.readings = like.Run.Simulation.Readings
	}
	return v
}

// pick returns random surroundings. Each part is often the usual one, so that a test which fails
// because of another does not hide it.
func (v variety) pick(r *rand.Rand) (s history.Surroundings) {
	const seeds = 1 << 20
	if r.IntN(2) == 0 && v.clock {
		s.Later = history.Duration(time.Duration(r.Int64N(int64(24 * time.Hour))).Truncate(time.Millisecond))
	}
	if r.IntN(4) == 0 && v.zone {
		s.Zone = zones[r.IntN(len(zones))]
	}
	if r.IntN(2) == 0 {
		s.Directories = 1 + r.Int64N(seeds)
	}
	if r.IntN(3) == 0 && v.tests {
		s.Tests = 1 + r.Int64N(seeds)
	}
	s.Ports = r.IntN(4) == 0
	return s
}

// midnight returns the reading of the clock that midnight follows in the run with a turn, or 0.
// Every few runs take the next reading, until each has had its turn. They come in a scattered
// order, since a soak may end before that. Such a run boots twice, so there are fewer if the others
// branch from a snapshot.
func (v variety) midnight(turn int, branches bool) int {
	const stride = 2003 // a prime above any number of readings
	every := 5
	if branches {
		every = 40
	}
	if n := turn / every; turn%every == every-1 && n < v.readings {
		return 1 + n*stride%v.readings
	}
	return 0
}
