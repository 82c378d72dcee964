package system

import (
	"context"
	"net/http"

	"rift/harness"
	"rift/harness/internal/attempt"
)

// Snapshot asks a node to write a snapshot.
func (s Reference) Snapshot(ctx context.Context, n harness.Node) error {
	return s.askAsAdmin(ctx, n, attempt.Request{Method: http.MethodPost, Path: "/v1/snapshot"})
}

// Unfinished returns a pattern for folders of unfinished snapshots. When a snapshot is complete,
// raft renames its folder.
func (Reference) Unfinished() string { return "snapshots/*.tmp" }
