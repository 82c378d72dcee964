//go:build linux && amd64

package native

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/behaviour"
	"rift/internal/history/logline"
)

// A run crawls if its nodes are so busy that simulated time hardly passes, as when a setting makes
// a store compact its log without end. The measure is the work of their system calls, which neither
// a busy machine nor large values change.

var errCrawls = errors.New("the run was stopped, since its nodes kept so busy that simulated time hardly passed")

// crawls reports whether a run does so after its set-up, and has cost far more than a usual one.
func (r report) crawls(usual time.Duration) bool {
	const least, timesUsual, timesSetUp = 10 * time.Second, 10, 10
	return r.SetUpWork > 0 && r.Work > max(least+timesUsual*usual, timesSetUp*r.SetUpWork) && r.Work-r.SetUpWork > r.Time/2
}

// observerKey is the key of a context's func(report), which gets the reports on a run.
type observerKey struct{}

// unlessCrawling runs a job, and stops it if it has a UsualWork and crawls.
func (j Job) unlessCrawling(ctx context.Context, run func(context.Context) (Outcome, error)) (Outcome, error) {
	if j.UsualWork == 0 || j.Test.Exec != nil {
		return run(ctx)
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	out, err := run(context.WithValue(ctx, observerKey{}, func(r report) {
		if r.crawls(j.UsualWork) {
			stop(errCrawls)
		}
	}))
	if err == nil || !errors.Is(context.Cause(ctx), errCrawls) {
		return out, err
	}
	return out, fmt.Errorf("%w%s; pass --give-up to wait for such runs", errCrawls, describeCrawl(j.Dir, j.Test.Options))
}

// describeCrawl names the line that a run's nodes have logged most often, and its settings.
func describeCrawl(dir string, options map[string]string) (text string) {
	const often, width = 20, 200
	run, err := history.Load(dir)
	if err != nil { // the settings may still explain it
		run = new(history.Run)
	}
	most := often - 1
	for _, log := range logline.Read(run) {
		counts := make(map[string]int)
		for _, line := range log.Lines {
			kind := behaviour.Template(line.Text)
			if counts[kind]++; counts[kind] > most && kind != "" {
				most, text = counts[kind], fmt.Sprintf("; %s kept logging “%.*s”", log.Node, width, strings.TrimSpace(logline.TrimTimestamp(line.Text)))
			}
		}
	}
	settings := lists.Join(slices.Sorted(maps.Keys(options)), ", ", func(name string) string { return name + "=" + options[name] })
	if settings == "" {
		return text + "; it had the default settings"
	}
	return text + "; it had the settings " + settings
}
