package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"rift/internal/base/lists"
	"rift/internal/base/sched"
)

const (
	movePoll     = 100 * time.Millisecond
	moveProgress = 5 * time.Second // between two lines about the same step
)

// A shardRequest is the body of a request that changes a shard.
type shardRequest struct {
	Shard uint64 `json:"shard,omitempty"`
	Key   string `json:"key,omitempty"`
	To    string `json:"to,omitempty"`
}

// changeShardCommand makes c send the change with its name. It gets --to if toUsage is not empty.
func (a *app) changeShardCommand(c *cobra.Command, toUsage string) *cobra.Command {
	var r shardRequest
	c.Flags().StringVar(&r.Key, "key", "", "select the shard by one of its keys, instead of by SHARD")
	if toUsage != "" {
		c.Flags().StringVar(&r.To, "to", "", toUsage)
	}
	c.Long += needsRoot
	c.Args, c.ValidArgsFunction = atMostOne, cobra.NoFileCompletions
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		switch {
		case (len(args) == 0) == (r.Key == ""):
			return usagef("exactly one of SHARD and --key is required")
		case !utf8.ValidString(r.Key):
			return usagef("invalid --key %q: must be valid UTF-8", r.Key)
		case c.Name() == "move" && r.To == "":
			return usagef("--to is required: the group to move the shard to")
		case len(args) > 0:
			if r.Shard, err = strconv.ParseUint(args[0], 10, 64); err != nil || r.Shard == 0 {
				return usagef(`invalid SHARD %q: must be a number from "clusterctl shards"; for a key, use --key`, args[0])
			}
		}
		return a.changeShard(c, r)
	}
	return a.keyFlags(c)
}

// changeShard sends a change, waits for the move that it begins, if any, and prints the map.
func (a *app) changeShard(c *cobra.Command, r shardRequest) error {
	body, err := json.Marshal(r)
	if err != nil {
		return err
	}
	m := new(shardMap)
	err = a.ask(c, request{method: http.MethodPost, path: "/v1/shards/" + c.Name(), body: string(body), changes: true}, m)
	if v, begun := m.move(m.Version); err == nil && begun {
		m, err = a.awaitMove(c, v)
	}
	if err != nil {
		return fmt.Errorf("shards %s: %w", c.Name(), err)
	}
	return a.printShards(m)
}

// move returns the move with an ID, and whether it is listed.
func (m *shardMap) move(id uint64) (shardMove, bool) {
	return lists.Find(m.Moves, func(v shardMove) bool { return v.ID == id })
}

// awaitMove reports on a move until it ends, and returns the map after it.
func (a *app) awaitMove(c *cobra.Command, v shardMove) (*shardMap, error) {
	m, began := new(shardMap), time.Now()
	shown, shownAt := "", began
	for now, listed := v, true; listed; now, listed = m.move(v.ID) {
		if now.Step != shown || time.Since(shownAt) > moveProgress {
			fmt.Fprintf(a.err, "shard %d, %s (%s)\n", v.Shard, now, time.Since(began).Round(movePoll))
			shown, shownAt = now.Step, time.Now()
		}
		sched.Sleep(c.Context(), movePoll)
		if err := a.ask(c, request{method: http.MethodGet, path: "/v1/shards"}, m); err != nil {
			return nil, codedError{fmt.Errorf(`the move continues; check it with "clusterctl shards": %w`, err), exitUnknown}
		}
	}
	arrived := func(s shard) bool { return s.Group == v.Target && s.From <= v.From && (s.To == "" || v.From < s.To) }
	if !slices.ContainsFunc(m.Shards, arrived) {
		return nil, fmt.Errorf("the move was cancelled, and shard %d stays in %s; see the gateways' logs for the reason", v.Shard, v.Source)
	}
	return m, nil
}
