package gitsync

import (
	"context"
	"net/http"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// Metrics returns a handler that serves the [Status] to Prometheus. The caller must not use the
// Syncer afterwards. A comparison is canceled by ctx, not by its scrape, so that the next scrape
// can reuse the work.
func (s *Syncer) Metrics(ctx context.Context) http.Handler {
	var mu sync.Mutex
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		if r.Context().Err() != nil { // the scrape gave up while it waited
			mu.Unlock()
			return
		}
		status := s.Status(ctx)
		mu.Unlock()
		promhttp.HandlerFor(status.registry(), promhttp.HandlerOpts{}).ServeHTTP(w, r)
	})
}

func (s Status) registry() *prometheus.Registry {
	registry := prometheus.NewRegistry()
	gauge := func(name, help string, labels ...string) func(...string) prometheus.Gauge {
		g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "rift_sync_" + name, Help: help}, labels)
		registry.MustRegister(g)
		return g.WithLabelValues
	}
	compared := gauge("compared", "Whether both sides could be compared.", "reason")(s.Reason)
	differing := gauge("differing_keys", "Keys waiting to be copied to a side.", "area", "to")
	withheld := gauge("withheld_keys", "Secret keys that stay out of Git.", "area")
	lag := gauge("lag_seconds", "How long the sides may have differed.", "area")
	conflicts := gauge("conflicts", "Entries in the conflict log.", "area")
	success := gauge("last_success_timestamp_seconds", "When the owner last succeeded, or 0.", "area", "owner")
	failing := gauge("failing", "Whether the owner's last round failed.", "area", "reason")
	for _, a := range s.Areas {
		conflicts(a.Folder).Set(float64(a.Conflicts))
		success(a.Folder, a.Owner).Set(float64(max(0, a.LastSuccess.Unix())))
		if g := failing(a.Folder, a.Reason); a.Error != "" {
			g.Set(1)
		}
		if s.Error == "" {
			compared.Set(1)
			differing(a.Folder, Store).Set(float64(len(a.ToStore)))
			differing(a.Folder, Git).Set(float64(len(a.ToGit)))
			withheld(a.Folder).Set(float64(len(a.Withheld)))
			lag(a.Folder).Set(a.LagSeconds)
		}
	}
	return registry
}
