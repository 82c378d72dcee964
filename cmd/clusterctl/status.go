package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"rift/internal/base/cli/terminal"
)

// A nodeStatus is the status of one node.
type nodeStatus struct {
	Alias string `json:"alias"`
	PID   int    `json:"pid"` // 0: no process
	HTTP  string `json:"http"`
	RPC   string `json:"rpc"`
	// leader, follower, candidate, gateway, silent (running, but not responding) or down
	State  string `json:"state"`
	Leader string `json:"leader"` // as this node knows it
	Term   uint64 `json:"term"`
	// index of the last log entry that the node has applied
	Applied uint64   `json:"applied"`
	Alarms  []string `json:"alarms,omitempty"` // where space runs out
	Problem string   `json:"problem,omitempty"`

	cluster string // its ID; "" if the node knows none
}

func (s nodeStatus) answers() bool { return s.Problem == "" }

func (a *app) statusCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "status",
		Short: "Show the nodes and the leader",
		Long: `Status shows each node's process, addresses, state, known leader, term and last applied log entry. A node is silent if
its process is running but does not respond, and down if it has no process. The exit code is 0 only if all nodes
respond, none belongs to another cluster, and one is the leader.`,
		Example: `  clusterctl status
  clusterctl status --json | jq -r .leader`,
		Args: exactly(),
		RunE: a.withConfig(func(c *cobra.Command, config *config, _ []string) error {
			return a.status(c.Context(), config)
		}),
	}
	c.Flags().BoolVar(&a.json, "json", false, "print JSON")
	return c
}

func (a *app) status(ctx context.Context, c *config) error {
	if c.sharded() {
		return a.deploymentStatus(ctx, c)
	}
	s, problems := c.status(ctx)
	if a.json {
		return errors.Join(problems, printJSON(a.out, s))
	}
	return errors.Join(problems, a.printStatus(s))
}

type clusterStatus struct {
	Healthy bool         `json:"healthy"`
	Leader  string       `json:"leader"`
	Nodes   []nodeStatus `json:"nodes"`
}

// status returns the status of the cluster, and an error with all of its problems.
func (c *config) status(ctx context.Context) (clusterStatus, error) {
	nodes := c.survey(ctx)
	leader := currentLeader(nodes)
	var problems []error
	for _, n := range nodes {
		if !n.answers() {
			problems = append(problems, fmt.Errorf("%s: %s", n.Alias, n.Problem))
		}
	}
	if err := checkOneCluster(nodes); err != nil {
		problems = append(problems, err)
	}
	switch {
	case leader != "" || c.sharded(): // gateways have none
	case c.deployment != nil:
		problems = append(problems, fmt.Errorf("no node is the leader of %s", c.name))
	default:
		problems = append(problems, errors.New("no node is the leader"))
	}
	return clusterStatus{len(problems) == 0, leader, nodes}, errors.Join(problems...)
}

// checkOneCluster returns an error if the nodes report different cluster IDs.
func checkOneCluster(nodes []nodeStatus) error {
	ids := map[string]bool{}
	var members []string
	for _, n := range nodes {
		if n.cluster != "" {
			ids[n.cluster], members = true, append(members, n.Alias+" to "+n.cluster)
		}
	}
	if len(ids) > 1 {
		return fmt.Errorf("the nodes belong to different clusters: %s", strings.Join(members, ", "))
	}
	return nil
}

func (a *app) printStatus(s clusterStatus) error {
	err := a.statusTable(s.Nodes)
	for _, n := range s.Nodes {
		if n.Alias == s.Leader && len(n.Alarms) > 0 {
			fmt.Fprintf(a.out, "space is running out: %s\n", strings.Join(n.Alarms, ", "))
		}
	}
	return err
}

func (a *app) statusTable(nodes []nodeStatus) error {
	rows := [][]string{{"ALIAS", "PID", "HTTP", "RPC", "STATE", "LEADER", "TERM", "APPLIED"}}
	var colors []string
	for _, n := range nodes {
		term, applied := "-", "-"
		if n.answers() && n.RPC != "" {
			term, applied = strconv.FormatUint(n.Term, 10), strconv.FormatUint(n.Applied, 10)
		}
		pid := "-"
		if n.PID > 0 {
			pid = strconv.Itoa(n.PID)
		}
		rows = append(rows, []string{n.Alias, pid, n.HTTP, cmp.Or(n.RPC, "-"), n.State, cmp.Or(n.Leader, "-"), term, applied})
		colors = append(colors, nodeColor(n.answers(), n.State))
	}
	return printTable(a.out, rows, colors)
}

// nodeColor returns the color of a node's row, or "" for none.
func nodeColor(answers bool, state string) string {
	switch {
	case !answers:
		return "31" // red
	case state == "leader":
		return "32" // green
	}
	return ""
}

// survey returns the status of all nodes. It asks them concurrently.
func (c *config) survey(ctx context.Context) []nodeStatus {
	client := c.client(probeTimeout)
	answers := make([]nodeStatus, len(c.replicas))
	var requests sync.WaitGroup
	for i, r := range c.replicas {
		requests.Go(func() { answers[i] = r.status(ctx, client) })
	}
	requests.Wait()
	return answers
}

func (r replica) status(ctx context.Context, c *client) nodeStatus {
	s := nodeStatus{Alias: r.alias, HTTP: r.http, RPC: r.rpc, State: "down"}
	pid, errProcess := r.pid()
	if pid != 0 {
		s.PID, s.State = pid, "silent"
	}
	answer, err := c.status(ctx, r)
	if err != nil {
		s.Problem = errors.Join(errProcess, err).Error()
		return s
	}
	s.State, s.Leader, s.Term, s.Applied, s.Alarms = answer.State, answer.Leader.ID, answer.Term, answer.AppliedIndex, answer.Alarms
	s.cluster = answer.Cluster
	return s
}

// currentLeader returns the leader with the highest term, or "". After a partition, an old leader
// may not know for a moment that there is a new one.
func currentLeader(nodes []nodeStatus) string {
	leader, term := "", uint64(0)
	for _, n := range nodes {
		if n.State == "leader" && n.Term > term {
			leader, term = n.Alias, n.Term
		}
	}
	return leader
}

// printTable prints rows in aligned columns. On a terminal, the first row is bold, and the others
// have the given colors, if any.
func printTable(w io.Writer, rows [][]string, colors []string) error {
	colors = append([]string{"1"}, colors...)
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		fmt.Fprintln(table, strings.Join(row, "\t"))
	}
	table.Flush() // cannot fail: it writes to memory
	for i, line := range strings.SplitAfter(strings.TrimSuffix(text.String(), "\n"), "\n") {
		if i < len(colors) && colors[i] != "" && terminal.CanRedraw(w) {
			line = "\x1b[" + colors[i] + "m" + strings.TrimSuffix(line, "\n") + "\x1b[0m"
		}
		if _, err := fmt.Fprintln(w, strings.TrimRight(line, " \n")); err != nil {
			return err
		}
	}
	return nil
}

// printJSON prints a value as indented JSON.
func printJSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(v)
}

// printLine prints a value as JSON on one line.
func printLine(w io.Writer, v any) error { return json.NewEncoder(w).Encode(v) }
