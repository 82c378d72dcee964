package remote

import (
	"context"
	"math"
	"time"
)

var started = time.Now()

// Uptime returns a moment as the time since this program started. Unlike a time.Time, it stays
// monotonic when it is sent to another machine.
func Uptime(t time.Time) time.Duration { return t.Sub(started) }

var readUptime = NewFunc("remote.uptime", func(context.Context, None) (time.Duration, error) {
	return Uptime(time.Now()), nil
})

// Offset estimates the agent's Uptime minus this program's. Like NTP, it takes the fastest of some
// round trips, and errs by at most half of that. The offset of nil is 0.
func (m *Machine) Offset(ctx context.Context) (offset time.Duration, err error) {
	const trips = 5
	if m == nil {
		return 0, nil
	}
	fastest := time.Duration(math.MaxInt64)
	for range trips {
		sent := time.Now()
		theirs, err := readUptime.Call(ctx, m, None{})
		if err != nil {
			return 0, err
		}
		if trip := time.Since(sent); trip < fastest {
			fastest, offset = trip, theirs-Uptime(sent)-trip/2
		}
	}
	return offset, nil
}
