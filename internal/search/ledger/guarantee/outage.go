package guarantee

import (
	"maps"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/injection"
	"rift/internal/history/replication"
)

// Outages counts outages by their length in milliseconds, which is rounded to two digits.
type Outages map[int]int

// minOutage is the shortest wait that is an outage rather than latency.
const minOutage = 100 * time.Millisecond

// maxIdle is the longest time without a pending request that still counts towards an outage.
const maxIdle = time.Second

// Downtime describes the times in which reads, writes or both did not succeed.
type Downtime struct {
	Outages Outages `json:"outages,omitempty"`
	// The longest times without a successful read, and without a successful write.
	Reads  history.Duration `json:"read_outage,omitempty"`
	Writes history.Duration `json:"write_outage,omitempty"`
}

func (d *Downtime) merge(other Downtime) {
	if d.Outages == nil && len(other.Outages) > 0 {
		d.Outages = make(Outages)
	}
	for length, n := range other.Outages {
		d.Outages[length] += n
	}
	d.Reads, d.Writes = max(d.Reads, other.Reads), max(d.Writes, other.Writes)
}

// lengths returns the median and the maximum, or zeros if there are no outages.
func (o Outages) lengths() (typical, longest history.Duration) {
	total, seen := 0, 0
	for _, n := range o {
		total += n
	}
	for _, ms := range slices.Sorted(maps.Keys(o)) {
		longest = history.Duration(time.Duration(ms) * time.Millisecond)
		if seen += o[ms]; typical == 0 && 2*seen >= total {
			typical = longest
		}
	}
	return typical, longest
}

// A gap is a time in which clients sent reads, or writes, and none succeeded.
type gap struct {
	from, to, idle time.Duration
	writes         bool
	refused        int  // requests that failed
	waited         bool // one of them took as long as an outage
}

// isOutage reports whether more has happened than a few conflicts in a row.
func (g gap) isOutage() bool {
	const manyRefusals = 12
	return g.to-g.from-g.idle >= minOutage && (g.waited || g.refused >= manyRefusals)
}

// gaps returns the outages of a run's writes, or of its reads. Each begins with the first such
// request after a success. The last may end with the last such request instead.
func gaps(run *history.Run, writes bool) (all []gap) {
	var g gap
	var last time.Duration
	waiting, pending := false, make(map[int]history.Op)
	for _, op := range run.History {
		if op.Nemesis() {
			continue
		}
		if waiting && len(pending) == 0 && op.Time-last > maxIdle {
			g.idle += op.Time - last
		}
		if last = op.Time; op.Type == history.Invoke {
			if pending[op.Process] = op; !waiting && replication.IsWrite(run.Test, op) == writes {
				g, waiting = gap{from: op.Time, writes: writes}, true
			}
			continue
		}
		request := pending[op.Process]
		if delete(pending, op.Process); !waiting || replication.IsWrite(run.Test, request) != writes {
			continue
		}
		g.to, g.waited = op.Time, g.waited || op.Time-max(request.Time, g.from) >= minOutage
		if op.Type != history.OK {
			g.refused++
		} else if waiting = false; g.isOutage() {
			all = append(all, g)
		}
	}
	if waiting && g.isOutage() {
		all = append(all, g)
	}
	return all
}

// outagesOf sorts the outages of a run by the class of the faults that were active in them. Each
// fault counts with its longest one, or else a slow node's many short waits would be typical.
func outagesOf(run *history.Run, faults []history.Evidence) map[faultclass.Class]Downtime {
	healed := lists.Map(faults, func(f history.Evidence) time.Duration { return injection.Healed(run.Evidence, f) })
	type cause struct {
		class faultclass.Class
		fault int // the latest, or 0
	}
	longest := make(map[cause]Downtime)
	found := gaps(run, true)
	if !slices.Contains(run.Test.Guarantees, history.OtherResults) { // a watch or a poll waits for data
		found = append(found, gaps(run, false)...)
	}
	for _, g := range found {
		var active faultclass.Set
		var latest history.Evidence
		for i, f := range faults {
			if f.Time <= g.to && healed[i] >= g.from {
				active |= faultclass.SetOf(f.FaultClass())
			}
			if f.Time <= g.to {
				latest = f
			}
		}
		if active == 0 && latest.Kind != "" { // the store is still recovering
			active = faultclass.SetOf(latest.FaultClass())
		}
		if active == 0 && len(run.Holds) > 0 { // the simulation has caused it
			continue
		}
		c := cause{active.Class(), latest.Fault}
		d, length := longest[c], twoDigits(g.to-g.from-g.idle)
		if g.writes {
			d.Writes = max(d.Writes, length)
		} else {
			d.Reads = max(d.Reads, length)
		}
		longest[c] = d
	}
	all := make(map[faultclass.Class]Downtime)
	for c, d := range longest {
		d.Outages = Outages{int(time.Duration(max(d.Reads, d.Writes)).Milliseconds()): 1}
		d.merge(all[c.class])
		all[c.class] = d
	}
	return all
}

func twoDigits(length time.Duration) history.Duration {
	unit := time.Millisecond
	for length >= 100*unit {
		unit *= 10
	}
	return history.Duration(length.Round(unit))
}
