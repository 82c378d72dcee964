// Package nodecmd is the command node, which runs one reference node. The programs node and rift
// both have it: `node ...` and `rift node ...` do the same.
package nodecmd

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"github.com/docker/go-units"

	"rift/node"
)

const usage = `node runs one member of a replicated key-value store.

Usage:
  node -id ID -haddr HOST:PORT -raddr HOST:PORT [flags] DATA_DIR
  node gateway -haddr IP:PORT ...         runs a proxy for a cluster, or for shards; see 'node gateway -help'
  node restore -from FILE ... DATA_DIR    makes the data of a new cluster from a backup; see 'node restore -help'
  node verify DATA_DIR                    says what there is, and what is damaged, while the node does not run
  node from-etcd SNAPSHOT BACKUP          converts a snapshot of etcd to a backup
  node to-etcd BACKUP SNAPSHOT            converts a backup to a snapshot of etcd

A node with an empty data directory founds a cluster of its own, or, with -join, becomes a member of an
existing one. A node with data goes on where it was, with or without -join.

Flags:
  -id ID                  the node's name, unique in the cluster
  -haddr HOST:PORT        where it serves HTTP; others are told this address, so it must be a concrete one
  -raddr HOST:PORT        where it speaks raft with the other nodes; likewise
  -join ADDR[,ADDR...]    HTTP addresses of members of the cluster to join
  -learner                join without asking for a vote; POST /v1/members/ID/promote gives it one
  -inmem                  keep everything in memory: nothing survives the process
  -log-store NAME         where raft's log is kept: wal, or boltdb (default: as the data directory has it, wal if it is new)
  -join-token-file FILE   holds a secret that all nodes of the cluster know, and without which none can join
                          (default: what RIFT_JOIN_TOKEN holds in the environment)
  -password-cost N        how long it takes to check a password: each more doubles it (default 10, about 60ms)
  -cert-file FILE         the node's certificate, in PEM: clients and nodes then speak TLS, and nothing else
  -key-file FILE          its private key
  -client-ca-file FILE    clients must show a certificate that one of these CAs has signed (default: they need none)
  -peer-ca-file FILE      other nodes must show a certificate that one of these CAs has signed; needed with -cert-file
  -peer-cert-file FILE    a certificate for speaking with other nodes (default: that of -cert-file)
  -peer-key-file FILE     its private key
  -encryption-key-file FILE
                          encrypt the log and the snapshots: 64 hexadecimal digits a line, of which the first line encrypts
  -audit-log FILE         write down who was let in, who was refused, and who changed what: a line of JSON each
  -audit CLASS[,CLASS...] only these: login, refusal, users, members, data (default: all)
  -cluster-id ID          refuse to be in any other cluster (default: learnt when joining, drawn when founding)
  -heartbeat-timeout D    a follower stands for election when it has heard nothing for this long (default %[1]s)
  -election-timeout D     a candidate waits this long for votes (default %[2]s)
  -lease-timeout D        a leader without a quorum steps down after this long (default %[3]s)
  -commit-timeout D       followers hear this much later of a commit if no message tells them before (default a fiftieth
                          of heartbeat-timeout)
  -snapshot-threshold N   log entries after which a snapshot is due (default %[4]d)
  -snapshot-interval D    how often to look whether one is due (default %[5]s)
  -trailing-logs N        log entries to keep after a snapshot, for followers that lag (default %[6]d)
  -history-revisions N    revisions that stay readable after they were overwritten; 0: all (default %[8]d)
  -history-age D          forget what was overwritten longer ago than this; 0: whatever its age (default 0)
  -storage NAME           where keys, history and leases are while the node runs: memory, or lsm, which is on the disk,
                          for more keys than the memory holds (default memory)
  -spill-bytes SIZE       keep values that are at least so long on the disk, and not in memory; 0: none (default %[10]d)
  -quota-bytes SIZE       at this size, such as 2GiB, the state must not grow: only deletes and compaction go on (default: any)
  -reserve-bytes SIZE     a disk with less left than this and a snapshot raises an alarm; the state must not grow
                          once the voters with room are no majority (default 128MiB)
  -max-requests N         max requests in flight; further ones are told to try again later (default %[9]d)
  -pprof                  serve Go's profiles at /debug/pprof/, to the role root once authentication is on
  -log-format FORMAT      text or json (default text)
  -log-level LEVEL        debug, info, warn or error (default info)
  -trace                  write every change of role, term, vote and state to the log (msg=trace)
  -bug NAME[,NAME...]     break a promise on purpose:
%[7]s  -version               print the version and exit

Examples:
  node -id n1 -haddr 127.0.0.1:8001 -raddr 127.0.0.1:9001 data/n1
  node -id n2 -haddr 127.0.0.1:8002 -raddr 127.0.0.1:9002 -join 127.0.0.1:8001 data/n2
  curl -X PUT  127.0.0.1:8002/v1/kv/city -d Paris
  curl         127.0.0.1:8001/v1/kv/city
`

// A command line is what the arguments say.
type commandLine struct {
	config node.Config
	logFlags
	version bool
}

// errHelp says that the arguments ask for help.
var errHelp = flag.ErrHelp

// parse reads the arguments.
func parse(args []string) (commandLine, error) {
	c := commandLine{config: node.DefaultConfig()}
	c.config.Version, c.config.JoinToken = version(), os.Getenv(node.JoinTokenVariable)
	f := flag.NewFlagSet("node", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.StringVar(&c.config.ID, "id", "", "")
	f.StringVar(&c.config.HTTPAddr, "haddr", "", "")
	f.StringVar(&c.config.RaftAddr, "raddr", "", "")
	f.BoolVar(&c.config.Learner, "learner", false, "")
	f.BoolVar(&c.config.InMemory, "inmem", false, "")
	f.StringVar(&c.config.LogStore, "log-store", "", "")
	f.StringVar(&c.config.ClusterID, "cluster-id", "", "")
	f.StringVar(&c.config.Storage, "storage", "", "")
	f.Func("spill-bytes", "", size(&c.config.SpillBytes))
	f.Func("quota-bytes", "", size(&c.config.QuotaBytes))
	f.Func("reserve-bytes", "", size(&c.config.ReserveBytes))
	f.IntVar(&c.config.MaxRequests, "max-requests", c.config.MaxRequests, "")
	f.BoolVar(&c.config.Profiles, "pprof", false, "")
	f.IntVar(&c.config.PasswordCost, "password-cost", 0, "")
	f.Func("join-token-file", "", secret(&c.config.JoinToken))
	addTLSFlags(f, &c.config.TLS)
	f.StringVar(&c.config.KeyFile, "encryption-key-file", "", "")
	f.StringVar(&c.config.AuditLog, "audit-log", "", "")
	f.Func("audit", "", list(&c.config.Audit))
	f.DurationVar(&c.config.HeartbeatTimeout, "heartbeat-timeout", c.config.HeartbeatTimeout, "")
	f.DurationVar(&c.config.ElectionTimeout, "election-timeout", c.config.ElectionTimeout, "")
	f.DurationVar(&c.config.LeaseTimeout, "lease-timeout", c.config.LeaseTimeout, "")
	f.DurationVar(&c.config.CommitTimeout, "commit-timeout", c.config.CommitTimeout, "")
	f.Uint64Var(&c.config.SnapshotThreshold, "snapshot-threshold", c.config.SnapshotThreshold, "")
	f.DurationVar(&c.config.SnapshotInterval, "snapshot-interval", c.config.SnapshotInterval, "")
	f.Uint64Var(&c.config.TrailingLogs, "trailing-logs", c.config.TrailingLogs, "")
	f.Uint64Var(&c.config.HistoryRevisions, "history-revisions", c.config.HistoryRevisions, "")
	f.DurationVar(&c.config.HistoryAge, "history-age", 0, "")
	c.logFlags.addFlags(f)
	f.BoolVar(&c.config.Trace, "trace", false, "")
	f.BoolVar(&c.version, "version", false, "")
	f.Func("join", "", list(&c.config.Join))
	f.Func("bug", "", list(&c.config.Bugs))
	if err := f.Parse(args); err != nil {
		return c, err
	}
	if c.version {
		return c, nil
	}
	if err := c.logFlags.validate(); err != nil {
		return c, err
	}
	switch {
	case f.NArg() > 1:
		return c, fmt.Errorf("one data directory is expected, not %d: %s (flags stand before it)", f.NArg(), strings.Join(f.Args(), " "))
	case f.NArg() == 1:
		c.config.DataDir = f.Arg(0)
	}
	return c, c.config.Validate()
}

// size reads a number of bytes, such as 1000000 or 2GiB.
func size(to *uint64) func(string) error {
	return func(s string) error {
		n, err := units.RAMInBytes(s)
		if err != nil || n < 0 {
			return errors.New("a number of bytes is expected, such as 1000000 or 2GiB")
		}
		*to = uint64(n)
		return nil
	}
}

// secret reads a file that holds one line, which is not empty.
func secret(to *string) func(string) error {
	return func(path string) error {
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if *to = strings.TrimSpace(string(b)); *to == "" || strings.ContainsAny(*to, "\r\n") {
			return errors.New("the file must hold one line")
		}
		return nil
	}
}

// list appends the parts of a comma-separated flag.
func list(to *[]string) func(string) error {
	return func(s string) error {
		for _, part := range strings.Split(s, ",") {
			*to = append(*to, strings.TrimSpace(part))
		}
		return nil
	}
}

// Run runs a node on a host until ctx ends or the node cannot go on. It returns the exit code: 0,
// or 1 after an error, which it has printed.
func Run(ctx context.Context, host node.Host, args []string, stdout, stderr io.Writer) int {
	if len(args) > 0 {
		if args[0] == "gateway" {
			return gatewayTool(ctx, stderr).runTool(host, args, stdout, stderr)
		}
		if t, ok := tools[args[0]]; ok {
			return t.runTool(host, args, stdout, stderr)
		}
	}
	c, err := parse(args)
	switch {
	case errors.Is(err, errHelp):
		fmt.Fprint(stdout, asTyped(help()))
		return 0
	case err != nil:
		fmt.Fprintf(stderr, "node: %s\nRun '%s -help' for the flags.\n", strings.ReplaceAll(err.Error(), "\n", "\nnode: "), typed())
		return 1
	case c.version:
		fmt.Fprintln(stdout, "node", c.config.Version)
		return 0
	}
	before := runtime.NumGoroutine()
	logger := c.logger(stderr)
	n, err := node.Start(c.config, host, logger)
	if err != nil {
		fmt.Fprintf(stderr, "node: %v\n", err)
		return 1
	}
	code := 0
	select {
	case <-ctx.Done():
	case err := <-n.Failed():
		fmt.Fprintf(stderr, "node: %v\n", err)
		code = 1
	}
	if err := n.Shutdown(); err != nil {
		logger.Warn("did not stop cleanly", "error", err)
	}
	if c.config.Trace {
		logger.Info("trace", "node", c.config.ID, "event", "stop", "left", left(before))
	}
	return code
}

// left returns how many goroutines there are that there were not before the node was started. Those
// that are ending get a moment for that: it is counted in looks, since the clock goes on while the
// process is paused.
func left(before int) int {
	const looks = 200
	every := time.NewTicker(10 * time.Millisecond)
	defer every.Stop()
	for i := 0; i < looks && runtime.NumGoroutine() > before; i++ {
		<-every.C
	}
	return max(0, runtime.NumGoroutine()-before)
}

func help() string {
	var bugs strings.Builder
	for _, b := range node.Bugs() {
		fmt.Fprintf(&bugs, "                            %-18s %s\n", b.Name, b.Description)
	}
	d := node.DefaultConfig()
	return fmt.Sprintf(usage, d.HeartbeatTimeout, d.ElectionTimeout, d.LeaseTimeout, d.SnapshotThreshold, d.SnapshotInterval, d.TrailingLogs, bugs.String(), d.HistoryRevisions, d.MaxRequests, d.SpillBytes)
}

// version is the module's version and the commit that the binary was built from.
func version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "devel"
	}
	v := info.Main.Version
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" && len(s.Value) >= 12 && !strings.Contains(v, s.Value[:12]) {
			v += " " + s.Value[:12]
		}
	}
	return v
}
