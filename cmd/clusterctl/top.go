package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/docker/go-units"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/spf13/cobra"

	"rift/internal/base/cli/terminal"
	"rift/node"
)

func (a *app) topCommand() *cobra.Command {
	var interval time.Duration
	var count int
	c := &cobra.Command{
		Use:   "top",
		Short: "Show the nodes' load, continuously",
		Long: `Top shows each node's state, term, last applied log entry, requests per second since the previous table, median and
99th percentile latency, size of the data in memory, and alarms. A request that a follower forwards to the leader counts
for both. Top prints tables until it is interrupted; on a terminal, each table replaces the previous one.`,
		Example: `  clusterctl top
  clusterctl top --interval 5s --count 3 > load.txt`,
		Args: exactly(),
		RunE: func(c *cobra.Command, _ []string) error {
			if interval < 100*time.Millisecond {
				return usagef("invalid --interval %s: must be at least 100ms", interval)
			}
			if count < 0 {
				return usagef("invalid --count %d: must not be negative", count)
			}
			config, err := a.load()
			if err != nil {
				return err
			}
			nodes := config.whole()
			nodes.replicas = slices.DeleteFunc(nodes.replicas, func(r replica) bool { return r.gateway })
			return a.top(c.Context(), nodes, interval, count)
		},
	}
	c.Flags().DurationVar(&interval, "interval", time.Second, "time between tables")
	c.Flags().IntVar(&count, "count", 0, "number of tables; 0 means no limit")
	return c
}

// A sample has the status and the load of a node at one moment.
type sample struct {
	alias  string
	at     time.Time
	status node.Status
	load   histogram // of all requests so far
	err    error
}

func (a *app) top(ctx context.Context, c *config, interval time.Duration, count int) error {
	tick := time.Tick(interval)
	before := c.sample(ctx)
	for shown := 0; count == 0 || shown < count; shown++ {
		select {
		case <-tick:
		case <-ctx.Done():
			return nil
		}
		now := c.sample(ctx)
		if ctx.Err() != nil {
			return nil
		}
		switch {
		case terminal.CanRedraw(a.out):
			fmt.Fprint(a.out, "\x1b[H\x1b[J") // move the cursor to the top left, and clear the screen
		case shown > 0:
			fmt.Fprintln(a.out)
		}
		rows := [][]string{{"ALIAS", "STATE", "TERM", "APPLIED", "OPS/S", "P50", "P99", "DATA", "ALARMS"}}
		var colors []string
		for i, s := range now {
			rows = append(rows, s.row(&before[i]))
			colors = append(colors, nodeColor(s.err == nil, s.status.State))
		}
		if err := printTable(a.out, rows, colors); err != nil {
			return err
		}
		before = now
	}
	return nil
}

// sample returns a sample of each node. It asks them concurrently.
func (c *config) sample(ctx context.Context) []sample {
	client := c.client(probeTimeout)
	samples := make([]sample, len(c.replicas))
	var requests sync.WaitGroup
	for i, r := range c.replicas {
		requests.Go(func() {
			s := sample{alias: r.alias}
			if s.status, s.err = client.status(ctx, r); s.err == nil {
				s.load, s.err = client.load(ctx, r)
			}
			s.at = time.Now()
			samples[i] = s
		})
	}
	requests.Wait()
	return samples
}

// row returns the row of the table, with the load since the previous sample.
func (s *sample) row(previous *sample) []string {
	if s.err != nil {
		return []string{s.alias, "silent", "-", "-", "-", "-", "-", "-", "-"}
	}
	ops, p50, p99 := "-", "-", "-"
	if previous.err == nil && s.load.total >= previous.load.total { // otherwise the node has restarted
		load := s.load.minus(previous.load)
		ops = strconv.FormatFloat(float64(load.total)/s.at.Sub(previous.at).Seconds(), 'f', 0, 64)
		p50, p99 = load.quantile(0.5), load.quantile(0.99)
	}
	return []string{
		s.alias, s.status.State, strconv.FormatUint(s.status.Term, 10), strconv.FormatUint(s.status.AppliedIndex, 10),
		ops, p50, p99, units.BytesSize(float64(s.status.StateBytes)), cmp.Or(strings.Join(s.status.Alarms, ","), "-"),
	}
}

// A histogram has the number of requests by the time that they took.
type histogram struct {
	total  uint64
	bounds []float64 // in seconds, ascending
	counts []uint64  // number of requests that took at most the time with the same index in bounds
}

// ignoredRoutes has routes whose requests are not part of the load. Most of them are polled all the
// time by programs that watch the cluster.
var ignoredRoutes = map[string]bool{
	"GET /v1/status": true, "GET /healthz": true, "GET /readyz": true, "GET /v1/watch": true,
	"GET /v1/auth/self": true, "GET /v1/cluster": true, "GET /v1/watches": true,
}

// load returns the times of all requests to a node since it was started.
func (c *client) load(ctx context.Context, r replica) (histogram, error) {
	answer, failure := c.askOne(ctx, r, request{method: http.MethodGet, path: "/metrics"})
	if failure != nil {
		return histogram{}, failure.cause
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(answer))
	if err != nil {
		return histogram{}, fmt.Errorf("parse the metrics: %w", err)
	}
	var all histogram
	for _, m := range families["rift_request_seconds"].GetMetric() {
		if !ignoredRoutes[labelOf(m, "route")] {
			all.add(m.GetHistogram())
		}
	}
	return all, nil
}

// labelOf returns the value of a label, or "".
func labelOf(m *dto.Metric, name string) string {
	for _, l := range m.GetLabel() {
		if l.GetName() == name {
			return l.GetValue()
		}
	}
	return ""
}

// add adds the requests of another histogram. All histograms have the same bounds.
func (h *histogram) add(other *dto.Histogram) {
	h.total += other.GetSampleCount()
	for i, b := range other.GetBucket() {
		if i == len(h.bounds) {
			h.bounds, h.counts = append(h.bounds, b.GetUpperBound()), append(h.counts, 0)
		}
		h.counts[i] += b.GetCumulativeCount()
	}
}

// minus returns the requests that are not in an earlier histogram.
func (h histogram) minus(earlier histogram) histogram {
	rest := histogram{total: h.total - earlier.total, bounds: h.bounds}
	for i, n := range h.counts {
		if i < len(earlier.counts) {
			n -= earlier.counts[i]
		}
		rest.counts = append(rest.counts, n)
	}
	return rest
}

// quantile returns an upper bound for a quantile of the times, such as "<1.6ms".
func (h histogram) quantile(q float64) string {
	if h.total == 0 {
		return "-"
	}
	need := uint64(math.Ceil(q * float64(h.total)))
	for i, n := range h.counts {
		if n >= need && !math.IsInf(h.bounds[i], 1) {
			return "<" + time.Duration(h.bounds[i]*float64(time.Second)).Round(100*time.Microsecond).String()
		}
	}
	return "more"
}
