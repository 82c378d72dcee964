// Command etcdbench compares the reference node with etcd: three members of each on this machine,
// each with its own processes and disk files, both syncing every write, driven through etcd's
// official client by the same loop, in turns.
//
// It is a module of its own, so that nobody who builds Rift needs etcd.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"time"
)

// options are the command line.
type options struct {
	node   string // the program of the reference node
	dir    string // where the members keep their data
	write  string // the Markdown file to write; "" for none
	each   time.Duration
	rounds int
	value  int      // bytes
	load   int      // megabytes for the start-up
	rows   []string // none: all
}

// rows are the names that -rows accepts. A number is that of the clients.
var rows = []string{
	"memory", "writes", "writes-1", "writes-100", "writes-1000",
	"reads", "reads-1", "reads-100", "reads-1000", "ranges", "watch", "start",
}

func (o *options) setRows(list string) error {
	for row := range strings.SplitSeq(list, ",") {
		if !slices.Contains(rows, row) {
			return fmt.Errorf("%q is not one of %s", row, strings.Join(rows, ", "))
		}
		o.rows = append(o.rows, row)
	}
	return nil
}

// wants reports whether a row is to be measured.
func (o *options) wants(row string) bool { return len(o.rows) == 0 || slices.Contains(o.rows, row) }

// servers are the commands with which this program starts itself.
var servers = map[string]func(args []string) error{memberCommand: runMember, idleCommand: runIdle}

func main() {
	if len(os.Args) > 1 && servers[os.Args[1]] != nil {
		if err := servers[os.Args[1]](os.Args[2:]); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", os.Args[1], err)
			os.Exit(1)
		}
		return
	}
	var o options
	flag.StringVar(&o.node, "node", "bin/node", "program of the reference node")
	flag.StringVar(&o.dir, "dir", "", "where to make the temporary folder for the members' data")
	flag.StringVar(&o.write, "write", "", "Markdown file to write the results to")
	flag.DurationVar(&o.each, "each", 4*time.Second, "length of each measurement")
	flag.IntVar(&o.rounds, "rounds", 2, "how often each is measured; the results are those of all rounds together")
	flag.IntVar(&o.value, "value", 256, "length of the values in bytes")
	flag.IntVar(&o.load, "load", 1000, "megabytes of data for the start-up; 0 leaves it out")
	flag.Func("rows", "comma-separated rows to measure (default all): "+strings.Join(rows, ", "), o.setRows)
	flag.Parse()
	// The clients keep little in memory, and would otherwise spend much of their time collecting.
	debug.SetGCPercent(800)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "etcdbench:", err)
		stop()
		os.Exit(1)
	}
}

func run(ctx context.Context, o options) (err error) {
	if o.rounds < 1 || o.each <= 0 || o.value < 1 {
		return errors.New("rounds, each and value must be above 0")
	}
	if o.dir, err = os.MkdirTemp(o.dir, "etcdbench"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(o.dir)) }()
	var all []*system
	for _, kind := range []kind{etcdKind, nodeKind, idleKind} {
		s, err := start(ctx, kind, o)
		if err != nil {
			return fmt.Errorf("start %s: %w", kind.name, err)
		}
		defer s.stop()
		all = append(all, s)
	}
	systems := all[:2] // those that store data
	r := newReport(o)
	if o.wants("memory") {
		if err := equalWrites(ctx, systems, o, r); err != nil {
			return err
		}
	}
	for _, s := range systems { // so that reads find their keys, whichever rows are chosen
		if err := s.fill(ctx, batch{keyFormat, keys, o.value, 100}); err != nil {
			return fmt.Errorf("write into %s: %w", s.name, err)
		}
	}
	for _, m := range measurements(o) {
		compared := all
		if m.row == "ranges" {
			compared = systems
		}
		if err := m.compare(ctx, compared, o.rounds, r); err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
	}
	if o.wants("watch") {
		if err := fanOut(ctx, systems, o, r); err != nil {
			return err
		}
	}
	if o.load > 0 && o.wants("start") {
		if err := startUp(ctx, systems, o, r); err != nil {
			return err
		}
	}
	if o.write == "" {
		return nil
	}
	return os.WriteFile(o.write, r.markdown(), 0o644)
}
