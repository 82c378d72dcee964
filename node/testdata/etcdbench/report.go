package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"go.etcd.io/etcd/api/v3/version"
)

// A report is a table that grows: printed line by line, and written as Markdown in the end.
type report struct {
	options options
	rows    [][]string
}

var heading = []string{"what", "clients", "etcd", "node", "ratio", "limit", "etcd CPU", "node CPU", "etcd p50", "node p50", "etcd p99", "node p99"}

func newReport(o options) *report {
	r := &report{options: o}
	r.print(heading)
	return r
}

func (r *report) print(row []string) {
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	widths := []int{30, 8, 10, 10, 8, 8, 9, 9, 9, 9, 9, 9}
	for i, cell := range row {
		fmt.Fprintf(w, "%-*s", widths[i], cell)
	}
	fmt.Fprintln(w)
	w.Flush()
}

func (r *report) row(cells ...string) {
	cells = append(cells, make([]string, len(heading)-len(cells))...)
	r.rows = append(r.rows, cells)
	r.print(cells)
}

// add adds what was done by the second: more is better.
func (r *report) add(m measurement, all []sample) {
	etcd, node := &all[0], &all[1]
	millis := func(d time.Duration) string { return fmt.Sprintf("%.2f ms", d.Seconds()*1000) }
	micros := func(d time.Duration) string { return fmt.Sprintf("%d µs", d.Microseconds()) }
	limit := ""
	if len(all) > 2 {
		limit = fmt.Sprintf("%.2f×", all[2].perSecond()/etcd.perSecond())
	}
	r.row(m.name+" a second", fmt.Sprint(m.clients), fmt.Sprintf("%.0f", etcd.perSecond()), fmt.Sprintf("%.0f", node.perSecond()),
		fmt.Sprintf("%.2f×", node.perSecond()/etcd.perSecond()), limit, micros(etcd.cpuPerOperation()), micros(node.cpuPerOperation()),
		millis(etcd.quantile(0.5)), millis(node.quantile(0.5)), millis(etcd.quantile(0.99)), millis(node.quantile(0.99)))
}

// higher adds what should be high, and lower what should be low.
func (r *report) higher(what string, values []float64) {
	r.row(what, "", fmt.Sprintf("%.0f", values[0]), fmt.Sprintf("%.0f", values[1]), fmt.Sprintf("%.2f×", values[1]/values[0]))
}

func (r *report) lower(what string, values []float64) {
	r.row(what, "", fmt.Sprintf("%.1f", values[0]), fmt.Sprintf("%.1f", values[1]), fmt.Sprintf("%.2f×", values[1]/values[0]))
}

// memory adds what the members of each system have in memory together.
func (r *report) memory(systems []*system, what string) error {
	now, highest := make([]float64, len(systems)), make([]float64, len(systems))
	for i, s := range systems {
		var err error
		if now[i], highest[i], err = s.memory(); err != nil {
			return err
		}
	}
	r.lower(what+", in MiB", now)
	r.lower("peak memory, in MiB", highest)
	return nil
}

// commit names the checkout that is measured.
func commit() string {
	name, err := exec.Command("git", "describe", "--always", "--abbrev=8", "--dirty").Output()
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(name))
}

// markdown is the table as a page of its own.
func (r *report) markdown() []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, `# The node beside etcd

Written by `+"`make etcdbench`"+` at commit %s. Three members each of etcd %s and of the reference node ran on one machine
(%d processors), with their default settings, so that each write is on a majority's disk before it is acknowledged. Values have %d bytes, the keys are %d. The
clients, of which up to %d share a connection, use etcd's official Go client on both systems and talk to the leader, each with one request at a time. The systems were measured in turns, %d times for %s each.

The ratio is the node's figure divided by etcd's. The limit is the ratio of a gRPC server that stores nothing and answers at once: the clients
share the processors with the servers, so no store on that library gets further. CPU is the processor time of all members for one request.
Start-up is the mean time from starting three killed members until each serves a write and a linearizable read. `+"`bin/etcdbench -rows writes-1,start`"+` measures single rows.

`, commit(), version.Version, runtime.NumCPU(), r.options.value, keys, (1000+connections-1)/connections, r.options.rounds, r.options.each)
	line := func(cells []string) { fmt.Fprintf(&b, "| %s |\n", strings.Join(cells, " | ")) }
	line(heading)
	line(append([]string{"---"}, slices.Repeat([]string{"--:"}, len(heading)-1)...))
	for _, row := range r.rows {
		line(row)
	}
	return b.Bytes()
}
