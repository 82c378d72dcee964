package system

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/forming"
	"rift/internal/base/sched"
	"rift/nemesis"
)

// The ports of a reference node; every node has an address of its own.
const (
	referenceHTTP = 8080
	referenceRaft = 7000
)

// joinToken is the secret that all nodes of a run share.
const joinToken = "rift"

// simulatedCommit is the default of commit-timeout in a simulation, where idle messages cost as
// much time as others.
const simulatedCommit = "50ms"

// Reference is Rift's own replicated key-value store, implemented in package node.
type Reference struct {
	Bin string // path of the node program; default: "node" next to rift, or rift itself
	// Transport returns the transport for requests to a node. If it is nil, requests use TCP.
	Transport func(n harness.Node) http.RoundTripper

	tls *tls.Config // of clients; see For
}

// Name returns "node".
func (Reference) Name() string { return "node" }

// Doc returns a description for `rift list`.
func (Reference) Doc() string {
	return "Rift's reference node: a replicated key-value store on hashicorp/raft"
}

// Functions returns the operations that the client supports.
func (Reference) Functions() []string {
	plain := []string{"read", "write", "delete", "cas", "add", "list", "put-ttl", "replica-txn", "read-at", "compact", "watch", history.ScenarioFunction}
	return slices.Concat(plain, slices.Sorted(maps.Keys(transactions)), slices.Sorted(maps.Keys(rights)), slices.Sorted(maps.Keys(ranged)))
}

// Traits returns the node's options and abilities.
func (s Reference) Traits() harness.Traits {
	return harness.Traits{
		Options: s.Options(), Abilities: s.Abilities(),
		Invariants: history.Invariants{Terms: history.ElectionTerms}, Design: history.Design{Quorum: history.AnyMajority},
	}
}

// Options returns the options of the node and its client.
func (Reference) Options() []history.Option {
	return []history.Option{
		{
			Name: "consistency", Usual: "linearizable", Allowed: []string{"linearizable", "serializable", referenceBounded, "stale"},
			Doc: "read consistency; max-stale allows reads up to one second old",
		},
		{
			Name: "transactions", Usual: "server", Allowed: []string{"server", referenceOptimistic},
			Doc: "optimistic: run a read-write transaction as two requests; the second fails if a key has changed",
		},
		{
			Name: "commit-timeout", Usual: "10ms",
			Doc: "how long an idle leader waits before notifying followers of a commit; in a simulation, the default is " + simulatedCommit,
		},
		{Name: "auth", Usual: "no", Allowed: []string{"no", "yes"}, Doc: "enable authentication; clients sign in as an ordinary user"},
		{Name: "tls", Usual: "no", Allowed: []string{"no", "yes"}, Doc: "use TLS between nodes and for clients, with certificates on both sides"},
		{Name: "encryption", Usual: "no", Allowed: []string{"no", "yes"}, Doc: "encrypt the log and snapshots"},
		{Name: "audit", Usual: "no", Allowed: []string{"no", "yes"}, Doc: "write an audit log, which Rift does not read"},
		{Name: "log-store", Usual: "wal", Allowed: []string{"wal", "boltdb"}, Doc: "the store of the Raft log; boltdb may not survive disk errors"},
		{Name: "locks", Usual: "key", Allowed: []string{"key", "lease"}, Doc: "lease: locks are bound to leases, and revisions serve as fencing tokens"},
		{
			Name: "sessions", Usual: "no", Allowed: []string{"no", "yes"},
			Doc: "use client sessions: retry a write after a lost response, and apply it only once",
		},
		{Name: "snapshot-threshold", Usual: "2000", Doc: "number of log entries between snapshots"},
		{
			Name: "storage", Usual: "mixed", Allowed: []string{"mixed", "disk", "lsm"},
			Doc: "where a running node keeps values: disk (all on disk), mixed (large ones on disk) or lsm (keys on disk too); WebAssembly nodes keep all in memory",
		},
		{Name: "restore", Usual: "direct", Allowed: []string{"direct", "via-etcd"}, Doc: "via-etcd: convert each backup to an etcd snapshot and back before restoring it"},
		{Name: "trace", Usual: "no", Allowed: []string{"no", "yes"}, Doc: "log state transitions, and check the invariants against them"},
		{Name: "env", Doc: "an environment variable for the node's program, as NAME=VALUE"},
		{Name: "trailing-logs", Usual: "4000", Doc: "number of log entries to keep after a snapshot"},
	}
}

// PeerPort returns the raft port.
func (Reference) PeerPort() uint16 { return referenceRaft }

// Launch returns how to start a node. [Reference.Missing] founds the cluster on the first node,
// and the others join it. A node that has data resumes from it.
func (s Reference) Launch(n harness.Node, all []harness.Node, t history.Test) (harness.Launch, error) {
	var join []string
	if n.Name != all[0].Name {
		join = []string{"-join", advertised(all[0], referenceHTTP)}
	}
	return s.launch(n, n.Name, join, t)
}

// command returns how to start the node's program, without the node's own arguments.
func (s Reference) command(t history.Test) (l harness.Launch, err error) {
	l = harness.Launch{Program: s.Bin, Env: []string{"RIFT_JOIN_TOKEN=" + joinToken}}
	if variable := t.Options["env"]; variable != "" {
		l.Env = append(l.Env, variable)
	}
	if dir := os.Getenv("GOCOVERDIR"); dir != "" && t.Cluster == "local" { // for a node built with -cover
		l.Env = append(l.Env, "GOCOVERDIR="+dir)
	}
	switch {
	case t.OnWasm(): // nodes run the program for WebAssembly
	case t.Cluster != history.Kubernetes:
		l.Program, l.Args, err = s.program(t.Engine == history.Native)
	case s.Bin != "":
		err = errors.New("--bin is not supported on Kubernetes, where the reference node runs from Rift's own image")
	case slices.Contains([]string{"node", "node-etcd", "node-go"}, t.System): // the others need stable addresses
		l.Args, l.Pods = []string{NodeWord}, &harness.Pods{Port: referenceHTTP}
	}
	return l, err
}

// launch returns how to start a node with an identity.
func (s Reference) launch(n harness.Node, identity string, join []string, t history.Test) (harness.Launch, error) {
	l, err := s.command(t)
	if err != nil {
		return harness.Launch{}, err
	}
	commit := optionOf(s, t, "commit-timeout")
	if _, given := t.Options["commit-timeout"]; !given && t.OnWasm() {
		commit = simulatedCommit
	}
	l.Args = append(l.Args,
		"-id", identity, "-haddr", advertised(n, referenceHTTP), "-raddr", advertised(n, referenceRaft),
		"--cluster-id", "rift", "--snapshot-threshold", optionOf(s, t, "snapshot-threshold"),
		"--trailing-logs", optionOf(s, t, "trailing-logs"), "--snapshot-interval", "2s", "--commit-timeout", commit, "--password-cost", "4",
	)
	l.Args = append(l.Args, join...)
	switch storage := optionOf(s, t, "storage"); {
	case storage != "mixed" && t.OnWasm():
		return harness.Launch{}, fmt.Errorf("invalid storage=%s: WebAssembly nodes keep all values in memory; add --engine native", storage)
	case storage == "disk":
		l.Args = append(l.Args, "--spill-bytes", "1")
	case storage == "lsm":
		l.Args = append(l.Args, "--storage", "lsm")
	}
	if optionOf(s, t, "trace") == "yes" {
		l.Args = append(l.Args, "--trace")
	}
	if len(t.Bugs) > 0 {
		l.Args = append(l.Args, "--bug", strings.Join(t.Bugs, ","))
	}
	if store := optionOf(s, t, "log-store"); store != "wal" {
		l.Args = append(l.Args, "--log-store", store)
	}
	err = s.secure(&l, n, t)
	l.Args = append(l.Args, n.Data)
	return l, err
}

func address(n harness.Node, port int) string {
	return net.JoinHostPort(n.IP.String(), fmt.Sprint(port))
}

// advertised returns the address at which other nodes reach a node.
func advertised(n harness.Node, port int) string {
	return net.JoinHostPort(cmp.Or(n.DNS, n.IP.String()), fmt.Sprint(port))
}

// Form waits until all nodes agree on the leader, are voters, and serve a linearizable read.
func (s Reference) Form(ctx context.Context, all []harness.Node) error {
	return forming.Wait(ctx, func(ctx context.Context) string { return s.Missing(ctx, all) })
}

// Missing returns why the nodes are not a working cluster yet, or "" if they are. If none of them
// has any data, it asks the first to found the cluster.
func (s Reference) Missing(ctx context.Context, all []harness.Node) string {
	return s.missing(ctx, all, s.serves)
}

// missing is like Missing, with the function that checks whether a node serves.
func (s Reference) missing(ctx context.Context, all []harness.Node, serves func(context.Context, harness.Node) error) string {
	what := forming.Probe{View: s.View, Serves: serves}.Missing(ctx, all)
	if what == "" {
		return ""
	}
	if err := s.found(ctx, all); err != nil {
		return fmt.Sprintf("%s did not found the cluster: %v", all[0].Name, err)
	}
	return what
}

// found asks the first node to found the cluster, if every node reports that it belongs to none.
// The first node of an older build founds the cluster as it starts, and so is never asked.
func (s Reference) found(ctx context.Context, all []harness.Node) error {
	ctx, cancel := sched.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for _, n := range all {
		if v, err := s.View(ctx, n); err != nil || v.Term > 0 {
			return nil
		}
	}
	c := s.client(all[0], history.Test{})
	defer c.Close()
	_, err := c.do(ctx, attempt.Request{Method: http.MethodPost, Path: "/v1/init", Header: http.Header{"Rift-Join-Token": {joinToken}}})
	return err
}

func (s Reference) serves(ctx context.Context, n harness.Node) error {
	c := s.client(n, history.Test{})
	defer c.Close()
	_, err := c.read(ctx, "rift-form")
	if refusedWith(err, "unauthenticated") {
		return nil // any response shows that the node is serving
	}
	return err
}

// Over returns the same system, but its clients use the transport that the function returns for
// each node.
func (s Reference) Over(transport func(n harness.Node) http.RoundTripper) harness.Simulated {
	s.Transport = transport
	return s
}

// ClientPort returns the port on which nodes serve clients.
func (Reference) ClientPort() uint16 { return referenceHTTP }

// powerFailure is the kind of fault that loses unsynced data.
const powerFailure = "power"

// Survives returns the guarantees in docs/node/README.md. An election takes a second, and a
// restarted node reads its log in a few seconds. A disk error leaves the log intact, unless that is
// in bbolt; see docs/node/data.md.
func (s Reference) Survives(t history.Test) (within time.Duration, kinds []string) {
	kinds = append(nemesis.Harmless(), powerFailure, "upgrade")
	if optionOf(s, t, "log-store") == "wal" {
		kinds = append(kinds, "disk-error", "disk-full")
	}
	return 15 * time.Second, kinds
}

// Snapshot asks a node to write a snapshot.
func (s Reference) Snapshot(ctx context.Context, n harness.Node) error {
	return s.askAsAdmin(ctx, n, attempt.Request{Method: http.MethodPost, Path: "/v1/snapshot"})
}

// Unfinished returns the pattern of unfinished snapshot directories. Raft renames the directory
// when the snapshot is complete.
func (Reference) Unfinished() string { return "snapshots/*.tmp" }

// Metrics asks a node for its metrics.
func (s Reference) Metrics(ctx context.Context, n harness.Node) ([]byte, error) {
	c := s.client(n, history.Test{})
	defer c.Close()
	return c.call(ctx, attempt.Request{Method: http.MethodGet, Path: "/metrics"})
}

// Metered returns the metrics that runs record.
func (Reference) Metered() []harness.Metric {
	return []harness.Metric{
		{Name: "fsync_ms", Family: "rift_log_write_seconds", Scale: 1000},
		{Name: "snapshot_ms", Family: "rift_snapshot_write_seconds", Scale: 1000},
	}
}
