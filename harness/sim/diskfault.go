package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/harness/history"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
)

// diskFault makes disks return errors, fill up, or slow down.
type diskFault struct {
	nodes []string
	calls int // number of calls that the fault could affect
	met   int // how many of them failed or took longer
}

func (f *diskFault) inject(l *lane, p history.PlannedFault, r *rand.Rand) (history.Evidence, error) {
	var err error
	if f.nodes, err = nemesis.Pick(l.aiming(p), l, p.Target, r); err != nil || len(f.nodes) == 0 {
		return nobody(p), err
	}
	if p.Kind == "bit-flip" { // wrong data may be written back, so this fault damages data
		f.nodes = slices.DeleteFunc(f.nodes, func(node string) bool { return l.board.Damage(node, p.ID, len(l.alike(node))) != nil })
		if len(f.nodes) == 0 {
			return nemesis.Skip("the data of a minority is damaged, and no more may be"), nil
		}
	}
	for _, node := range f.nodes {
		f.set(l.machines[node].disk, p, r)
	}
	e := history.Evidence{Nodes: f.nodes, Proven: l.see(p, func() bool { return f.met > 0 })}
	e.Unmet = !e.Proven // calls may still be affected, which heal will report
	e.Summary = fmt.Sprintf("%s on %s; %d of %d calls have met it", p.Kind, strings.Join(f.nodes, ", "), f.met, f.calls)
	return e, nil
}

// set puts the fault in on one disk.
func (f *diskFault) set(d *disk, p history.PlannedFault, r *rand.Rand) {
	share := 1.0
	if s, ok := p.Args["share"]; ok {
		share = number(s)
	}
	nth, _ := strconv.Atoi(p.Args["nth"])
	calls := 0
	bites := func(path string) bool {
		if !lossyfs.Matches(p.Args["path"], inData(path)) {
			return false
		}
		f.calls++
		calls++
		met := calls == nth || nth == 0 && r.Float64() < share
		if met {
			f.met++
		}
		return met
	}
	fails := func(c diskCall, as errno) {
		d.fails[c] = func(path string) errno {
			if bites(path) {
				return as
			}
			return success
		}
	}
	switch {
	case p.Kind == "disk-full":
		fails(callWrite, errNoSpace)
	case p.Kind == "disk-slow":
		slower := span(p.Args["delay"])
		if p.Args["mode"] == "stall" {
			slower = time.Duration(p.For)
		}
		d.slow = func(path string) time.Duration {
			if bites(path) {
				return slower
			}
			return 0
		}
	case p.Kind == "bit-flip":
		d.flips = func(path string, read []byte) {
			if len(read) > 0 && bites(path) {
				read[r.IntN(len(read))] ^= 1 << r.IntN(8)
			}
		}
	case p.Args["op"] == "read":
		fails(callRead, errIO)
	case p.Args["op"] == "write":
		fails(callWrite, errIO)
	default:
		fails(callSync, errIO)
	}
}

func (f *diskFault) heal(l *lane) (history.Evidence, error) {
	if len(f.nodes) == 0 {
		return nemesis.Skip("no disk had a fault"), nil
	}
	e := history.Evidence{Nodes: f.nodes, Proven: true, Unmet: f.met == 0, Measures: map[string]float64{"calls": float64(f.calls), "met": float64(f.met)}}
	var again []string
	for _, node := range f.nodes {
		m := l.machines[node]
		m.disk.slow, m.disk.flips = nil, nil
		if m.process != nil {
			m.process.wake() // its fsync may have been delayed
		}
		clear(m.disk.fails)
		if m.process == nil && l.board.Free(node) { // it rightly exited
			m.start()
			again = append(again, node)
		}
	}
	e.Summary = fmt.Sprintf("%d of %d calls had met the fault", f.met, f.calls)
	if len(again) > 0 {
		e.Summary += "; started again, since they had ended: " + strings.Join(again, ", ")
	}
	return e, nil
}
