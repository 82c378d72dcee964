package control

import (
	"context"
	"net/http"
	"reflect"
	"slices"
	"time"

	"rift/internal/base/sched"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

// checkPause is the time between two tries to reach all groups for a check.
const checkPause = time.Second

// restoreAdvice ends the errors about groups that do not fit together.
const restoreAdvice = "restore all groups from backups that 'node verify' accepts together"

// A survey is the map, and the ownership of each of its groups.
type survey struct {
	*shard.Map
	ownerships []shard.Ownership
}

// CheckGroups returns an error if the groups do not own what the map says. It waits for groups that
// are down, until ctx ends. Bootstrap must have succeeded.
func (c *Controller) CheckGroups(ctx context.Context) error {
	var last survey
	for {
		now, err := c.survey(ctx)
		if hasCode(err, kv.CodeClusterMismatch) { // a group is blank
			return mismatch(kv.ErrorOf(err).Message)
		}
		if err != nil {
			if !sched.Sleep(ctx, checkPause) {
				return ctx.Err()
			}
			continue
		}
		if err = now.Check(now.ownerships); err == nil {
			return nil
		}
		// A move may advance between the reads of a survey. Two equal surveys show a single moment.
		if reflect.DeepEqual(now, last) {
			return mismatch(err.Error())
		}
		last = now
	}
}

func mismatch(reason string) error {
	return kv.Definite(kv.CodeClusterMismatch, "the groups do not match the shard map: %s; %s", reason, restoreAdvice)
}

// CheckNode returns an error unless the node at an address has the data of a group. A blank cluster
// would serve any key, as one without shards does. The node needs no leader.
func (c *Controller) CheckNode(ctx context.Context, group, address string) error {
	ctx, cancel := context.WithTimeout(ctx, maxTries*firstTimeout)
	defer cancel()
	if group == metaName {
		token, _ := c.token.Load().(string)
		err := c.client.send(ctx, address, call{method: http.MethodGet, target: "/v1/kv/" + shard.MapKey + "?consistency=serializable", token: token})
		if hasCode(err, kv.CodeUnauthenticated, kv.CodeTokenExpired, kv.CodePermissionDenied) {
			return nil // a blank cluster has no users
		}
		return err
	}
	var o shard.Ownership
	err := c.client.send(ctx, address, call{method: http.MethodGet, target: "/v1/group", out: &o})
	if err == nil && o.Group != group {
		return kv.Definite(kv.CodeClusterMismatch, "this is group %s, not %s", o.Group, group)
	}
	return err
}

// survey reads the map and the ownerships, each linearizably.
func (c *Controller) survey(ctx context.Context) (survey, error) {
	m, err := c.Refresh(ctx)
	if err != nil {
		return survey{}, err
	}
	s := survey{m, make([]shard.Ownership, len(m.Groups))}
	return s, eachGroup(m, func(g shard.Group) error {
		out := &s.ownerships[slices.Index(m.GroupNames(), g.Name)]
		return c.client.do(ctx, g, call{method: http.MethodGet, target: "/v1/group", out: out, linearizable: true})
	})
}
