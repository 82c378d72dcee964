package nodecmd

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"

	"rift/node"
)

// A tool is a command other than the node itself. The first argument names it.
type tool struct {
	usage string
	run   func(host node.Host, f *flag.FlagSet, args []string, stdout io.Writer) error
}

var tools = map[string]tool{
	"restore": {restoreUsage, restore},
	"verify":  {verifyUsage, verify},
}

// runTool runs a tool, and returns its exit code.
func (t tool) runTool(host node.Host, args []string, stdout, stderr io.Writer) int {
	f := flag.NewFlagSet(args[0], flag.ContinueOnError)
	f.SetOutput(io.Discard)
	err := t.run(host, f, args[1:], stdout)
	switch {
	case errors.Is(err, errHelp):
		fmt.Fprint(stdout, asTyped(t.usage))
		return 0
	case err != nil:
		fmt.Fprintf(stderr, "node %s: %s\n", args[0], strings.ReplaceAll(err.Error(), "\n", "\nnode "+args[0]+": "))
		return 1
	}
	return 0
}

// onlyArgument is the argument behind the flags.
func onlyArgument(f *flag.FlagSet, what string) (string, error) {
	if f.NArg() != 1 {
		return "", fmt.Errorf("%s: %d given, one expected (flags stand before it); see -help", what, f.NArg())
	}
	return f.Arg(0), nil
}

const restoreUsage = `node restore makes the data directory of a new cluster from a backup.

Usage:
  node restore -from FILE -id ID -raddr IP:PORT [flags] DATA_DIR

The new cluster has all that was replicated: keys with their history, leases, sessions, users and roles. Its revisions go on
from the backup's. The only member is this node; others join it with -join, and with empty data directories. Tokens are
void. GET /v1/backup, or 'clusterctl backup', makes a backup.

Flags:
  -from FILE           the backup
  -id ID               the node's name
  -raddr IP:PORT       where it will speak raft
  -cluster-id ID       the new cluster's id (default: drawn); never that of the old one
  -skip-revisions N    leave out N revisions. More than the old cluster has had since the backup: then no revision, and no
                       fencing token, means two things (default 0)
  -log-store NAME      wal or boltdb (default wal)
  -storage NAME        lsm restores more keys than the memory holds; the result is the same (default memory)
  -encryption-key-file FILE
                       encrypt the data, as the node does that is given the same file

Examples:
  curl -fo kv.backup 10.0.0.1:8001/v1/backup
  node restore -from kv.backup -id n1 -raddr 127.0.0.1:9001 data/n1
  node -id n1 -haddr 127.0.0.1:8001 -raddr 127.0.0.1:9001 data/n1
`

func restore(host node.Host, f *flag.FlagSet, args []string, stdout io.Writer) (err error) {
	var r node.Restoration
	c := node.DefaultConfig()
	f.StringVar(&r.From, "from", "", "")
	f.Uint64Var(&r.SkipRevisions, "skip-revisions", 0, "")
	f.StringVar(&c.ID, "id", "", "")
	f.StringVar(&c.RaftAddr, "raddr", "", "")
	f.StringVar(&c.ClusterID, "cluster-id", "", "")
	f.StringVar(&c.LogStore, "log-store", "", "")
	f.StringVar(&c.Storage, "storage", "", "")
	f.StringVar(&c.KeyFile, "encryption-key-file", "", "")
	if err := f.Parse(args); err != nil {
		return err
	}
	if r.From == "" {
		return errors.New("from: missing; the file of a backup is expected")
	}
	if c.DataDir, err = onlyArgument(f, "data directory"); err != nil {
		return err
	}
	c.HTTPAddr = c.RaftAddr // the node says where it serves when it starts
	if err := c.Validate(); err != nil {
		return err
	}
	about, err := node.Restore(r, c, host, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(stdout, "restored %d keys at revision %d: %s is alone in the new cluster %s\n", about.Keys, about.Revision, c.ID, about.Cluster)
	return err
}

const verifyUsage = `node verify reads all data of a node that does not run, or a whole backup, and says what is there.

Usage:
  node verify [-json] [-encryption-key-file FILE] DATA_DIR|BACKUP

What is damaged is named with its file and place. It changes nothing. The exit code is 0 if everything is whole, and 1 if not.

Examples:
  node verify data/n1
  node verify kv.backup
`

func verify(host node.Host, f *flag.FlagSet, args []string, stdout io.Writer) error {
	asJSON, keyFile := f.Bool("json", false, ""), f.String("encryption-key-file", "", "")
	if err := f.Parse(args); err != nil {
		return err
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
		return report(stdout, *asJSON, about, func() {
			fmt.Fprintf(stdout, "a whole backup of cluster %s: %d keys at revision %d, readable from revision %d on\n", about.Cluster, about.Keys, about.Revision, about.Compacted)
		})
	}
	v, err := node.Verify(path, *keyFile, host)
	if err != nil {
		return err
	}
	if err := report(stdout, *asJSON, v, func() { describe(stdout, &v) }); err != nil || len(v.Damage) == 0 {
		return err
	}
	outlook := "a node does not start from it"
	if v.Starts {
		outlook = "a node can start from the rest"
	}
	return fmt.Errorf("%s\n%s", strings.Join(v.Damage, "\n"), outlook)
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
		fmt.Fprintf(to, "; a write of %d blocks was interrupted at its end, which does no harm", v.Torn)
	}
	fmt.Fprintln(to)
	for _, s := range v.Snapshots {
		if s.Whole {
			fmt.Fprintf(to, "snapshot %s: up to entry %d, %d keys at revision %d, %d bytes, members %s\n", s.Name, s.Index, s.Keys, s.Revision, s.Bytes, strings.Join(s.Members, ", "))
		} else {
			fmt.Fprintf(to, "snapshot %s: damaged\n", s.Name)
		}
	}
}
