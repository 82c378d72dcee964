package nodecmd

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"

	"rift/node"
)

// A tool is a subcommand, which the first argument names.
type tool struct {
	usage string
	run   func(host node.Host, f *flag.FlagSet, args []string, stdout io.Writer) error
}

// tools are the subcommands that need no context. They are built on demand, since every rift
// command links this package.
var tools = map[string]func() tool{"restore": restoreTool, "verify": verifyTool}

// runTool runs a tool, and returns its exit code.
func (t tool) runTool(host node.Host, args []string, stdout, stderr io.Writer) int {
	f := flag.NewFlagSet(args[0], flag.ContinueOnError)
	f.SetOutput(io.Discard)
	err := t.run(host, f, args[1:], stdout)
	switch {
	case errors.Is(err, flag.ErrHelp):
		fmt.Fprint(stdout, withCommandName(t.usage))
		return 0
	case err != nil:
		fmt.Fprintf(stderr, "node %s: %s\n", args[0], strings.ReplaceAll(err.Error(), "\n", "\nnode "+args[0]+": "))
		return 1
	}
	return 0
}

// onlyArgument returns the one argument after the flags.
func onlyArgument(f *flag.FlagSet, what string) (string, error) {
	if f.NArg() != 1 {
		return "", fmt.Errorf("expected one %s, got %d arguments (flags must come before it); see -help", what, f.NArg())
	}
	return f.Arg(0), nil
}

const restoreUsage = `node restore creates the data directory of a new cluster from a backup.

Usage:
  node restore -from FILE -id ID -raddr IP:PORT [flags] DATA_DIR

The new cluster has all replicated data: keys with their history, leases, sessions, users and roles.
Its revisions continue from the current time in microseconds, so that none is issued twice. Old
tokens are invalid. This node is the only member; others join with -join and an empty directory.
To take a backup, use GET /v1/backup or 'clusterctl backup'.
%s
Examples:
  (umask 077; curl -fo kv.backup 127.0.0.1:8001/v1/backup)
  node restore -from kv.backup -id n1 -raddr 127.0.0.1:9001 data/n1
  node -id n1 -haddr 127.0.0.1:8001 -raddr 127.0.0.1:9001 data/n1
`

func restoreTool() tool {
	flags := restoreFlags(new(node.Restoration), new(node.Config))
	return tool{fmt.Sprintf(restoreUsage, flags.usage()), restore}
}

func restoreFlags(r *node.Restoration, c *node.Config) flagTable {
	return flagTable{{"Flags", []option{
		{"from FILE", &r.From, "the backup to restore"},
		{"id ID", &c.ID, "name of the node"},
		{"raddr IP:PORT", &c.RaftAddr, "the node's future Raft address"},
		{"cluster-id ID", &c.ClusterID, "ID of the new cluster; must differ from the old one (default: random)"},
		{
			"skip-revisions N", &r.SkipRevisions,
			"continue N revisions after the backup's, instead of from the time; N must exceed all revisions issued or skipped since",
		},
		{"log-store NAME", &c.LogStore, "wal or boltdb (default wal)"},
		{"storage NAME", &c.Storage, "use lsm to restore more keys than fit in memory; the result is the same (default memory)"},
		{"encryption-key-file FILE", &c.KeyFile, "encrypt the data for a node that is started with the same file"},
	}}}
}

func restore(host node.Host, f *flag.FlagSet, args []string, stdout io.Writer) (err error) {
	var r node.Restoration
	c := node.DefaultConfig()
	if err := restoreFlags(&r, &c).parse(f, args); err != nil {
		return err
	}
	if r.From == "" {
		return errors.New("-from is required: the backup file to restore")
	}
	if c.DataDir, err = onlyArgument(f, "data directory"); err != nil {
		return err
	}
	c.HTTPAddr = c.RaftAddr // a placeholder: the node registers its address when it starts
	if err := c.Validate(); err != nil {
		return err
	}
	about, err := node.Restore(r, c, host, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(stdout, "restored %d keys at revision %d: %s is the only member in the new cluster %s\n", about.Keys, about.Revision, c.ID, about.Cluster)
	return err
}

const verifyUsage = `node verify checks the data directory of a stopped node, or a backup, and summarizes it.

Usage:
  node verify [flags] DATA_DIR|BACKUP...

It reports damage by file and offset, and changes nothing. Several backups must be those of all
groups of a sharded deployment, between which no shard has moved. The exit code is 0 if everything
is intact, and 1 otherwise.
%s
Examples:
  node verify data/n1
  node verify kv.backup
  node verify meta.backup g1.backup g2.backup
`

func verifyTool() tool {
	return tool{fmt.Sprintf(verifyUsage, verifyFlags(new(bool), new(string)).usage()), verify}
}

func verifyFlags(asJSON *bool, keyFile *string) flagTable {
	return flagTable{{"Flags", []option{
		{"json", asJSON, "print JSON"},
		{"encryption-key-file FILE", keyFile, "keys of an encrypted data directory"},
	}}}
}

func verify(host node.Host, f *flag.FlagSet, args []string, stdout io.Writer) error {
	asJSON, keyFile := new(bool), new(string)
	if err := verifyFlags(asJSON, keyFile).parse(f, args); err != nil {
		return err
	}
	if f.NArg() > 1 && !slices.ContainsFunc(f.Args(), func(arg string) bool { return strings.HasPrefix(arg, "-") }) {
		return verifySet(stdout, *asJSON, f.Args())
	}
	path, err := onlyArgument(f, "data directory or backup")
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		about, err := node.VerifyBackup(path)
		if err != nil {
			return err
		}
		return report(stdout, *asJSON, about, func() { describeBackup(stdout, about) })
	}
	v, err := node.Verify(path, *keyFile, host)
	if err != nil {
		return err
	}
	if err := report(stdout, *asJSON, v, func() { describe(stdout, &v) }); err != nil || len(v.Damage) == 0 {
		return err
	}
	outlook := "a node cannot start from this data"
	if v.Starts {
		outlook = "a node can start from the intact data"
	}
	return fmt.Errorf("%s\n%s", strings.Join(v.Damage, "\n"), outlook)
}

// verifySet verifies the backups of a sharded deployment.
func verifySet(stdout io.Writer, asJSON bool, paths []string) error {
	all, err := node.VerifyBackups(paths)
	if err != nil {
		return err
	}
	return report(stdout, asJSON, all, func() {
		for i, about := range all {
			fmt.Fprintf(stdout, "%s: ", paths[i])
			describeBackup(stdout, about)
		}
		fmt.Fprintln(stdout, "the backups match, and have all shards")
	})
}

func describeBackup(to io.Writer, about node.BackupInfo) {
	fmt.Fprintf(to, "an intact backup of cluster %s: %d keys at revision %d, readable from revision %d\n",
		about.Cluster, about.Keys, about.Revision, about.Compacted)
}

func report(stdout io.Writer, asJSON bool, found any, text func()) error {
	if !asJSON {
		text()
		return nil
	}
	e := json.NewEncoder(stdout)
	e.SetIndent("", "  ")
	return e.Encode(found)
}

func describe(to io.Writer, v *node.Verification) {
	fmt.Fprintf(to, "cluster %s, term %d", v.Cluster, v.Term)
	if v.VoteTerm > 0 {
		fmt.Fprintf(to, ", voted for %s in term %d", v.VotedFor, v.VoteTerm)
	}
	fmt.Fprintf(to, "\nlog: entries %d to %d with %d commands", v.First, v.Last, v.Commands)
	if v.Torn > 0 {
		fmt.Fprintf(to, "; it ends in a torn write of %d blocks, which is harmless", v.Torn)
	}
	fmt.Fprintln(to)
	for _, s := range v.Snapshots {
		if s.Whole {
			fmt.Fprintf(to, "snapshot %s: up to entry %d, %d keys at revision %d, %d bytes, members %s\n",
				s.Name, s.Index, s.Keys, s.Revision, s.Bytes, strings.Join(s.Members, ", "))
		} else {
			fmt.Fprintf(to, "snapshot %s: damaged\n", s.Name)
		}
	}
}
