package main

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/docker/go-units"
	"github.com/spf13/cobra"
)

// A shardMap is the map of shards, as a gateway returns it.
type shardMap struct {
	Version uint64                `json:"version"`
	Hash    bool                  `json:"hash"`
	Shards  []shard               `json:"shards"`
	Moves   []shardMove           `json:"moves"`
	Usage   map[uint64]shardUsage `json:"usage,omitempty"`
}

type shard struct {
	ID    uint64 `json:"id"`
	From  string `json:"from"`
	To    string `json:"to"`
	Group string `json:"group"`
}

type shardMove struct {
	ID     uint64 `json:"id"`
	Shard  uint64 `json:"shard"`
	From   string `json:"from"`
	Source string `json:"source"`
	Target string `json:"target"`
	Step   string `json:"step"`
}

type shardUsage struct {
	Keys  uint64  `json:"keys"`
	Bytes uint64  `json:"bytes"`
	Rate  float64 `json:"rate"`
}

func (a *app) shardsCommand() *cobra.Command {
	c := a.listShardsCommand(&cobra.Command{
		Use: "shards", Short: "List, split, merge and move the shards of a deployment",
		Long: `Shards lists and changes the shards of a configuration that has a "sharding" section; see docs/node/shards.md.` + needsRoot,
		Example: `  clusterctl shards
  clusterctl shards split --key m
  clusterctl shards move 2 --to g2`,
	})
	c.AddCommand(
		a.listShardsCommand(&cobra.Command{
			Use: "list", Short: "List the shards", Args: exactly(),
			Long:    "List shows each shard with its range, group, size and load. A shard includes FROM, but not TO." + needsRoot,
			Example: "  clusterctl shards list --json",
		}),
		a.changeShardCommand(&cobra.Command{
			Use: "split [SHARD]", Short: "Split a shard in two",
			Long:    "Split starts a new shard at --key, or at the middle key of SHARD. No data moves, unless --to names another group.",
			Example: "  clusterctl shards split 1\n  clusterctl shards split --key m --to g2",
		}, "group for the new shard (default: the same)"),
		a.changeShardCommand(&cobra.Command{
			Use: "merge [SHARD]", Short: "Merge a shard into the one before it",
			Long:    "Merge joins a shard to the one before it. If that is in another group, the shard moves there first.",
			Example: "  clusterctl shards merge 2\n  clusterctl shards merge --key m",
		}, ""),
		a.changeShardCommand(&cobra.Command{
			Use: "move [SHARD] --to GROUP", Short: "Move a shard to another group",
			Long:    "Move migrates a shard while clients keep using it, and waits until it is done. If you interrupt it, the move continues.",
			Example: "  clusterctl shards move 2 --to g2\n  clusterctl shards move --key users/ann --to g1",
		}, "group to move the shard to"),
		a.changeShardCommand(&cobra.Command{
			Use: "cancel [SHARD]", Short: "Cancel the move of a shard",
			Long:    "Cancel aborts a move that is still copying. The shard stays where it is.",
			Example: "  clusterctl shards cancel 2",
		}, ""))
	c.Args = subcommand
	c.PersistentPreRunE = func(*cobra.Command, []string) error {
		config, err := a.load()
		if err == nil && !config.sharded() {
			return usagef(`shards requires a "sharding" section in %s, and does not take --cluster; see docs/node/shards.md`, a.config)
		}
		return err
	}
	return c
}

// listShardsCommand makes c list the shards.
func (a *app) listShardsCommand(c *cobra.Command) *cobra.Command {
	c.RunE = func(c *cobra.Command, _ []string) error {
		var m shardMap
		if err := a.ask(c, request{method: http.MethodGet, path: "/v1/shards/usage"}, &m); err != nil {
			return err
		}
		return a.printShards(&m)
	}
	return a.keyFlags(c)
}

func (a *app) printShards(m *shardMap) error {
	if a.json {
		return printJSON(a.out, m)
	}
	rows := [][]string{{"SHARD", "FROM", "TO", "GROUP", "KEYS", "SIZE", "OPS/S", "MOVE"}}
	for _, s := range m.Shards {
		keys, size, rate, move := "-", "-", "-", "-"
		if u, ok := m.Usage[s.ID]; ok {
			keys, size, rate = fmt.Sprint(u.Keys), units.BytesSize(float64(u.Bytes)), fmt.Sprintf("%.0f", u.Rate)
		}
		if i := slices.IndexFunc(m.Moves, func(v shardMove) bool { return v.Shard == s.ID }); i >= 0 {
			move = m.Moves[i].String()
		}
		rows = append(rows, []string{fmt.Sprint(s.ID), boundary(s.From), boundary(s.To), s.Group, keys, size, rate, move})
	}
	if m.Usage == nil { // the response to a change
		for i := range rows {
			rows[i] = slices.Delete(rows[i], 4, 7)
		}
	}
	return printTable(a.out, rows, nil)
}

func (v shardMove) String() string { return fmt.Sprintf("%s to %s: %s", v.Source, v.Target, v.Step) }

func boundary(position string) string {
	if position == "" {
		return "-"
	}
	return strconv.Quote(position)
}
