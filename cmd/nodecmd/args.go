package nodecmd

import (
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"rift/node"
)

const usage = `node runs one member of a replicated key-value store.

Usage:
  node -id ID -haddr HOST:PORT -raddr HOST:PORT [flags] DATA_DIR
  node init HOST:PORT                     found a new cluster on a running node, once
  node gateway -haddr IP:PORT ...         run a proxy for a cluster or for shards
  node restore -from FILE ... DATA_DIR    create a new cluster's data directory from a backup
  node verify DATA_DIR                    check the data of a stopped node
  node from-etcd SNAPSHOT BACKUP          convert an etcd snapshot to a backup
  node to-etcd BACKUP SNAPSHOT            convert a backup to an etcd snapshot

A node without data waits until it has joined a cluster through -join, or 'node init' founds one.
A node that has data resumes from it, with or without -join.
Each subcommand has its own help, such as 'node gateway -help'.
%s
Planted bugs:
%s
Examples:
  node -id n1 -haddr 127.0.0.1:8001 -raddr 127.0.0.1:9001 -join 127.0.0.1:8002 data/n1
  node -id n2 -haddr 127.0.0.1:8002 -raddr 127.0.0.1:9002 -join 127.0.0.1:8001 data/n2
  node init 127.0.0.1:8001
  curl -X PUT  127.0.0.1:8002/v1/kv/city -d Paris
  curl         127.0.0.1:8001/v1/kv/city
`

// A commandLine holds the parsed arguments of a node.
type commandLine struct {
	config node.Config
	logFlags
	version bool
}

func defaultCommandLine() *commandLine {
	c := &commandLine{config: node.DefaultConfig(), logFlags: defaultLogFlags()}
	c.config.Version, c.config.JoinToken = version(), os.Getenv(node.JoinTokenVariable)
	return c
}

// flags returns the flags of a node, which store their values in l.
func (l *commandLine) flags() flagTable {
	c := &l.config
	return flagTable{
		{"Cluster flags", []option{
			{"id ID", &c.ID, "name of the node, unique in the cluster"},
			{"haddr HOST:PORT", &c.HTTPAddr, "address for HTTP and gRPC; advertised to other nodes, so not 0.0.0.0"},
			{"raddr HOST:PORT", &c.RaftAddr, "address for Raft; also advertised"},
			{"join ADDR,...", list(&c.Join), "HTTP addresses of the cluster's nodes, which a node without data asks to admit it; may include its own"},
			{"learner", &c.Learner, "join as a non-voter; POST /v1/members/ID/promote makes it a voter"},
			{"cluster-id ID", &c.ClusterID, "refuse to be in any other cluster (default: learned when joining, random when founding)"},
		}},
		{"Storage flags", []option{
			{"inmem", &c.InMemory, "keep everything in memory; nothing survives a restart"},
			{"log-store NAME", &c.LogStore, "Raft log store: wal or boltdb (default: what the data directory has, or wal if it is new)"},
			{"storage NAME", &c.Storage, "where keys, history and leases live while the node runs: memory, or lsm for more keys than fit in memory (default memory)"},
			{"spill-bytes SIZE", (*size)(&c.SpillBytes), "keep values of at least this size on disk; 0 keeps all in memory"},
			{"history-revisions N", &c.HistoryRevisions, "number of past revisions that stay readable; 0 for no limit"},
			{"history-age D", &c.HistoryAge, "compact values that were overwritten longer ago than this (default: no limit)"},
			{
				"quota-bytes SIZE", (*size)(&c.QuotaBytes),
				"once the state has this size, such as 2GiB, refuse writes that add to it; deletes and compaction still work (default: no quota)",
			},
			{
				"reserve-bytes SIZE", (*size)(&c.ReserveBytes),
				"raise an alarm when the disk has less than this free, besides room for a snapshot; the state stops growing when no majority of voters has room",
			},
		}},
		{"Raft flags", []option{
			{"heartbeat-timeout D", &c.HeartbeatTimeout, "how long a follower waits for the leader before starting an election"},
			{"election-timeout D", &c.ElectionTimeout, "how long a candidate waits for votes"},
			{"lease-timeout D", &c.LeaseTimeout, "how long a leader without a quorum waits before stepping down"},
			{"commit-timeout D", &c.CommitTimeout, "longest delay before an idle leader notifies followers of a commit (default: 1/50 of -heartbeat-timeout)"},
			{"snapshot-threshold N", &c.SnapshotThreshold, "take a snapshot after this many log entries"},
			{"snapshot-interval D", &c.SnapshotInterval, "how often to check whether a snapshot is due"},
			{"trailing-logs N", &c.TrailingLogs, "log entries to keep after a snapshot, for lagging followers"},
		}},
		{"Security flags", append(securityOptions(&c.JoinToken, &c.TLS), []option{
			allowHostOption(&c.AllowedHosts),
			{"encryption-key-file FILE", &c.KeyFile, "encrypt the log and snapshots; one key of 64 hexadecimal digits per line, of which the first encrypts new data"},
			{"password-cost N", &c.PasswordCost, "bcrypt cost, 4 to 16; each step doubles the time (default 10, about 60ms)"},
			{"audit-log FILE", &c.AuditLog, "log logins, refused requests and changes to this file, as JSON lines"},
			{"audit CLASS,...", list(&c.Audit), "audit only these events: login, refusal, users, members, data (default: all)"},
		}...)},
		{"Other flags", append(l.options(), []option{
			{"max-requests N", &c.MaxRequests, "limit on requests in flight; further ones fail with \"overloaded\""},
			{"pprof", &c.Profiles, "serve Go profiles at /debug/pprof/; with authentication, only to the root role"},
			{"trace", &c.Trace, "log every change of role, term, vote and state (msg=trace)"},
			{"bug NAME,...", list(&c.Bugs), "enable planted bugs, which break a guarantee on purpose; see below"},
			{"version", &l.version, "print the version and exit"},
		}...)},
	}
}

// parse parses and validates the arguments of a node.
func parse(args []string) (*commandLine, error) {
	c := defaultCommandLine()
	f := flag.NewFlagSet("node", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	if err := c.flags().parse(f, args); err != nil || c.version {
		return c, err
	}
	if err := c.validate(); err != nil {
		return c, err
	}
	switch {
	case f.NArg() > 1:
		return c, fmt.Errorf("expected one data directory, got %d arguments: %s (flags must come before it)", f.NArg(), strings.Join(f.Args(), " "))
	case f.NArg() == 1:
		c.config.DataDir = f.Arg(0)
	}
	return c, c.config.Validate()
}

func help() string {
	var bugs strings.Builder
	for _, b := range node.Bugs() {
		writeRow(&bugs, b.Name, b.Description)
	}
	return fmt.Sprintf(usage, defaultCommandLine().flags().usage(), &bugs)
}

// Word is the subcommand under which another program, such as rift, runs a node.
const Word = "node"

// commandName returns the command that runs a node: "node" or "rift node".
func commandName() string {
	if len(os.Args) > 1 && os.Args[1] == Word {
		return filepath.Base(os.Args[0]) + " " + Word
	}
	return Word
}

// withCommandName replaces "node" in a help text with the command that the user typed.
func withCommandName(help string) string {
	return strings.NewReplacer("\n  node ", "\n  "+commandName()+" ", "'node ", "'"+commandName()+" ").Replace(help)
}
