//go:build linux && amd64

package native

import (
	"context"
	"io"
	"strings"
	"time"

	"rift/harness/history"
)

// placeMidnight returns a job that begins so late that midnight follows the reading of the clock
// which its surroundings name. It runs the command once to learn when that comes.
func placeMidnight(ctx context.Context, j Job) Job {
	if j.Test.Exec == nil || j.Test.Exec.Surroundings.Midnight == 0 {
		return j
	}
	first := j
	first.InMemory, first.Stop, first.Debug = true, nil, nil
	out, _ := retry(first, func(a attempt) (report, error) { return a.run(ctx, nil, io.Discard) }) // the job will fail alike
	e := *j.Test.Exec
	if n := e.Surroundings.Midnight; n <= len(out.Readings) {
		reading := j.Test.SimulatedStart().Add(time.Duration(e.Surroundings.Later) + out.Readings[n-1]).In(zoneOf(e.Env))
		midnight := time.Date(reading.Year(), reading.Month(), reading.Day()+1, 0, 0, 0, 0, reading.Location())
		e.Surroundings.Later += history.Duration(midnight.Sub(reading) - 1)
	}
	j.Test.Exec = &e
	return j
}

// zoneOf returns the time zone of an environment, or UTC if it has none that this machine knows.
func zoneOf(env []string) *time.Location {
	if zone, err := time.LoadLocation(strings.TrimPrefix(variable(lastOfEach(env), "TZ"), ":")); err == nil {
		return zone
	}
	return time.UTC
}
