package control

import (
	"context"
	"net/http"

	"rift/internal/base/sched"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

// warnEvery is how many failures of background work share one warning.
const warnEvery = 20

// setupKey is the key with which a metadata group records that it has begun to set up a deployment.
const setupKey = "_rift/setup"

// Bootstrap reads the map. If there is none, it founds the deployment with the options' layout. It
// waits for groups that are not up yet, and fails if the options do not fit the deployment.
func (c *Controller) Bootstrap(ctx context.Context) error {
	for try := 0; ; try++ {
		_, err := c.update(ctx, func(m *shard.Map) (*shard.Map, error) { return m.WithAddresses(c.options.Layout.Groups) })
		if hasCode(err, kv.CodeKeyNotFound) && len(c.options.Layout.Groups) > 0 {
			if err = c.found(ctx); err != nil {
				if _, again := c.Refresh(ctx); again == nil {
					continue // another controller was faster
				}
			}
		}
		if err == nil || hasCode(err, kv.CodeClusterMismatch, kv.CodeOperationRefused, kv.CodeUnauthenticated, kv.CodeNotFound) {
			return err
		}
		if try%warnEvery == 0 {
			c.options.Logger.Warn("no shard map yet", "reason", err)
		}
		if !sched.Sleep(ctx, retryPause) {
			return ctx.Err()
		}
	}
}

// found assigns the groups first, so that a map is never without them.
func (c *Controller) found(ctx context.Context) error {
	m, err := shard.New(c.options.Layout)
	if err != nil {
		return err
	}
	if err := c.beginSetup(ctx, m); err != nil {
		return err
	}
	for _, g := range m.Groups {
		if _, err := c.client.step(ctx, g, shard.Step{Action: shard.Assign, Hash: m.Hash, Spans: m.Spans(g.Name)}); err != nil {
			return err
		}
	}
	return c.store(ctx, m, 0)
}

// beginSetup writes setupKey if no group is assigned yet, and otherwise requires that key. So a
// controller can finish the setup that another has left, but a blank metadata group cannot take
// the place of a lost one.
func (c *Controller) beginSetup(ctx context.Context, m *shard.Map) error {
	for _, g := range m.Groups {
		err := c.client.do(ctx, g, call{method: http.MethodGet, target: "/v1/group", linearizable: true})
		if hasCode(err, kv.CodeClusterMismatch) {
			continue
		}
		if err == nil {
			err = c.callMeta(ctx, call{method: http.MethodGet, target: "/v1/kv/" + setupKey})
		}
		if hasCode(err, kv.CodeKeyNotFound) {
			return kv.Definite(kv.CodeClusterMismatch,
				"group %s belongs to a deployment, but the metadata group has no shard map; %s", g.Name, restoreAdvice)
		}
		return err
	}
	return c.callMeta(ctx, call{method: http.MethodPut, target: "/v1/kv/" + setupKey, in: m.GroupNames()})
}
