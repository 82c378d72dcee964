package control

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"time"

	"rift/internal/base/sched"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

// watchTimeout bounds how long a node that is cut off can hide a new map.
const watchTimeout = 2 * time.Second

// Map returns the newest map that the controller has seen. It is nil before Bootstrap.
func (c *Controller) Map() *shard.Map { return c.current.Load() }

// publish makes a map the current one, unless that is as new.
func (c *Controller) publish(m *shard.Map) {
	for old := c.Map(); old == nil || old.Version < m.Version; old = c.Map() {
		c.current.CompareAndSwap(old, m)
	}
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

// Refresh reads the map linearizably.
func (c *Controller) Refresh(ctx context.Context) (*shard.Map, error) {
	m, _, err := c.load(ctx)
	return m, err
}

// A storedMap is the metadata group's answer to a read of shard.MapKey.
type storedMap struct {
	Value           string `json:"value"`
	Revision        uint64 `json:"revision"`
	ClusterRevision uint64 `json:"cluster_revision"`
}

func (c *Controller) load(ctx context.Context) (m *shard.Map, stored storedMap, err error) {
	if err := c.callMeta(ctx, call{method: http.MethodGet, target: "/v1/kv/" + shard.MapKey, out: &stored}); err != nil {
		return nil, stored, err
	}
	m = new(shard.Map)
	if err := json.Unmarshal([]byte(stored.Value), m); err != nil || len(m.Shards) == 0 {
		return nil, stored, kv.Definite(kv.CodeClusterMismatch, "the key %s of the metadata group does not hold a shard map", shard.MapKey)
	}
	c.publish(m)
	return m, stored, nil
}

// store replaces the map, if its key is still at the given revision.
func (c *Controller) store(ctx context.Context, m *shard.Map, revision uint64) error {
	c.proposed.Store(m.Version)
	target := fmt.Sprintf("/v1/kv/%s?prev-revision=%d", shard.MapKey, revision)
	err := c.callMeta(ctx, call{method: http.MethodPut, target: target, in: m})
	if hasCode(err, kv.CodeCompareFailed) && !kv.ErrorOf(err).Definite {
		if now, _ := c.Refresh(ctx); reflect.DeepEqual(now, m) {
			return nil // an earlier try has stored it
		}
	}
	if err == nil {
		c.publish(m)
	}
	return err
}

// update stores what change makes of the newest map. If another controller comes first, it calls
// change again.
func (c *Controller) update(ctx context.Context, change func(*shard.Map) (*shard.Map, error)) (*shard.Map, error) {
	for {
		m, stored, err := c.load(ctx)
		if err != nil {
			return nil, unchanged(err)
		}
		next, err := change(m)
		if err != nil || next == m {
			return next, unchanged(err)
		}
		if limit := c.options.Limits.MaxMoves; len(next.Moves) > max(len(m.Moves), limit) {
			return nil, kv.Definite(kv.CodeOperationRefused, "%d moves are in progress, which is the limit (-max-moves); try again later", limit)
		}
		switch err := c.store(ctx, next, stored.Revision); {
		case err == nil:
			c.logChange(m, next)
			return next, nil
		case !hasCode(err, kv.CodeCompareFailed) || !kv.ErrorOf(err).Definite:
			return nil, err
		}
	}
}

// unchanged makes an error definite, since it came before any change. The error may be nil.
func unchanged(err error) error {
	if err == nil {
		return nil
	}
	e := *kv.ErrorOf(err)
	e.Definite = true
	return &e
}

// logChange logs the splits and merges between two maps.
func (c *Controller) logChange(old, next *shard.Map) {
	if s, ok := next.Shard(old.LastID + 1); ok {
		c.options.Logger.Info("shard split", "shard", s.ID, "at", s.From, "version", next.Version)
	}
	for _, s := range old.Shards {
		if _, ok := next.Shard(s.ID); !ok {
			c.options.Logger.Info("shard merge", "shard", s.ID, "at", s.From, "version", next.Version)
		}
	}
}

// follow reads the map whenever it changes, until ctx ends.
func (c *Controller) follow(ctx context.Context) {
	for ctx.Err() == nil {
		_, stored, err := c.load(ctx)
		if err == nil {
			target := fmt.Sprintf("/v1/watch?key=%s&revision=%d&timeout=%s", shard.MapKey, stored.ClusterRevision+1, watchTimeout)
			err = c.callMeta(ctx, call{method: http.MethodGet, target: target, slow: watchTimeout})
		}
		if err != nil {
			sched.Sleep(ctx, retryPause)
		}
		if slices.Contains(c.options.Bugs, "stale-map") {
			sched.Sleep(ctx, time.Second)
		}
	}
}
