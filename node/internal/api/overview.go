//go:build !wasip1

package api

import (
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"rift/node/internal/cluster"
	"rift/node/internal/kv"
)

// A memberOverview is a member's entry in the answer to GET /v1/cluster.
type memberOverview struct {
	cluster.Member
	Status   *cluster.Status `json:"status,omitempty"`
	Keys     *int            `json:"keys,omitempty"`
	Requests *requestTotals  `json:"requests,omitempty"`
	Error    string          `json:"error,omitempty"` // why the three above are missing
}

// requestTotals sums up a node's requests. Two of them give a rate and a mean latency.
type requestTotals struct {
	Count   uint64  `json:"count"`
	Seconds float64 `json:"seconds"` // the time that they took
	Uptime  float64 `json:"uptime_seconds"`
}

var processStart = time.Now()

// overview serves GET /v1/cluster. It needs neither a leader nor a token, like /v1/status and
// /metrics, which it sums up.
func (f *fanOut) overview(w http.ResponseWriter, r *http.Request) error {
	return answerForMembers(f.srv, w, r, func(m cluster.Member) memberOverview {
		if n := f.srv.node; m.ID == f.srv.config.ID {
			return memberOverview{Member: m, Status: new(n.CurrentStatus()), Keys: new(n.Machine.State().Len()), Requests: f.srv.metrics.totals()}
		}
		entry, err := remoteEntry[memberOverview](f, r, m)
		if err != nil && kv.ErrorOf(err).Code == kv.CodeNotFound { // an older version
			err = f.get(r, m, "/v1/status", &entry.Status)
		}
		if err != nil {
			return memberOverview{Member: m, Error: err.Error()}
		}
		entry.Member = m
		return entry
	})
}

// totals sums up all requests except watches and monitoring.
func (m *requestMetrics) totals() *requestTotals {
	metrics := make(chan prometheus.Metric)
	go func() {
		defer close(metrics)
		m.requests.Collect(metrics)
	}()
	ignored := func(l *dto.LabelPair) bool { return l.GetName() == "route" && slices.Contains(uncounted, l.GetValue()) }
	totals := &requestTotals{Uptime: time.Since(processStart).Seconds()}
	for metric := range metrics {
		var sample dto.Metric
		if metric.Write(&sample) == nil && !slices.ContainsFunc(sample.Label, ignored) {
			totals.Count += sample.Histogram.GetSampleCount()
			totals.Seconds += sample.Histogram.GetSampleSum()
		}
	}
	return totals
}
