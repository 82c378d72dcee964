package commands

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/search/trial/judge"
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

// checkDate finds out whether a program's runs may begin up to a day later. They may not if it then
// fails for good, as when a token expires. like is a sample at the soak's own date.
func (s *surveyor) checkDate(ctx context.Context, like sample) error {
	const day = history.Duration(24 * time.Hour)
	if s.Test == nil || !s.variety.clock {
		return nil
	}
	s.pool.Showf("running %s with tomorrow's date", terminal.Escape(s.Name))
	var first sample
	var expired []string
	for i, days := range []history.Duration{1, 0, 2, 7, 11, 35} { // no weekday or day of the month has them all
		t := like.test
		t.Exec = new(*t.Exec)
		t.Exec.Surroundings.Later = days * day
		one, err := s.take(ctx, t, false)
		if err != nil {
			return err
		}
		if i == 0 {
			first, expired = one, lists.Filter(one.failed, func(name string) bool { return !slices.Contains(s.announced, name) })
		}
		if expired = lists.Filter(expired, func(name string) bool { return slices.Contains(one.failed, name) == (days > 0) }); len(expired) == 0 {
			break
		}
	}
	if len(expired) == 0 {
		s.confirmLater(*like.test.Exec, first, func(string) bool { return true })
		return nil
	}
	s.variety.clock, s.variety.readings = false, 0
	s.untested = append(s.untested, fmt.Sprintf("The time of day does not vary, since %s fails from tomorrow on. A token or a certificate may expire; "+
		"renew it, or choose a --date.", judge.TestName(like.test.Exec, expired[0])))
	return nil
}
