package system

import (
	"context"

	"rift/harness"
	"rift/harness/internal/attempt"
)

// Metrics asks a node for its metrics.
func (Reference) Metrics(ctx context.Context, n harness.Node) ([]byte, error) {
	return attempt.Metrics(ctx, n, referenceHTTP)
}

// Metered returns the metrics that runs record.
func (Reference) Metered() []harness.Metric {
	return []harness.Metric{
		{Name: "fsync_ms", Family: "rift_log_write_seconds", Scale: 1000},
		{Name: "snapshot_ms", Family: "rift_snapshot_write_seconds", Scale: 1000},
	}
}
