package runspec

import (
	"encoding/json"
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/nemesis"
	"rift/workloads"
)

// The harness of a simulation learns each part of its test only when it needs it. Tests that are
// the same so far then have the same world, and can share a snapshot of it.

// BootSeed returns the seed that decides a simulation of unmodified programs until the end of its
// set-up: the low 32 bits of its own. Seeds that share those can therefore share a boot.
func BootSeed(seed int64) int64 {
	if seed < 0 {
		return seed
	}
	return int64(uint32(seed))
}

// WithSameBoot returns the nth other seed that has the same [BootSeed], or the seed itself for 0.
func WithSameBoot(seed int64, n int) int64 { return seed + int64(n)<<32 }

// seedsPerBoot is how many tries with other timing share a boot. The boot decides the speed of
// disks and links, and the number of processors, so those must vary too.
const seedsPerBoot = 20

// LaterSeed returns the nth seed after that of a test, for a try with other timing.
func LaterSeed(t history.Test, n int) int64 {
	if t.Engine != history.Native || t.Exec != nil || t.Seed < 0 {
		return t.Seed + int64(n)
	}
	return WithSameBoot(t.Seed+int64(n/seedsPerBoot), n%seedsPerBoot)
}

// WithLoad returns a test with those fields of another that matter only after the set-up.
func WithLoad(t, of history.Test) history.Test {
	t.Seed, t.Branch, t.Brief, t.Time, t.Liveness = of.Seed, of.Branch, of.Brief, of.Time, of.Liveness
	t.Concurrency, t.Rate, t.Clump, t.Ops = of.Concurrency, of.Rate, of.Clump, of.Ops
	t.Nemesis, t.Swarm, t.Pace, t.Plan, t.KnownPoints = of.Nemesis, of.Swarm, of.Pace, of.Plan, of.KnownPoints
	t.Workload, t.Without, t.Model, t.Reads = of.Workload, of.Without, of.Model, of.Reads
	t.Guarantees, t.Feature = of.Guarantees, of.Feature
	return t
}

// bootLoad returns the load that the harness starts with. The set-up of a system file is the same
// for all built-in workloads, so runs of different ones can share it. But a client program with
// transactions is told at its start what their keys are.
func (g Guest) bootLoad() history.Test {
	t := history.Test{Seed: BootSeed(g.Test.Seed), Workload: g.Test.Workload, Feature: g.Test.Feature}
	if g.File != nil && !IsOwn(t.Workload) && (len(g.File.Client.Command) == 0 || !slices.Contains(g.File.Client.Functions, "txn")) {
		t.Workload, t.Feature = workloads.All[0].Name, workloads.All[0].Feature
	}
	return t
}

// A Remainder is what the harness learns at the end of the set-up.
type Remainder struct {
	Test   history.Test // see [WithLoad]
	Listed bool         // the test has a list of operations, which JSON drops if it is empty
	Plan   history.Plan
}

// Split returns what the harness starts with, and the updates that complete it: a [Remainder], and
// then a [history.Change] for a branch, and one for the faults of the plan's last lane. A run with
// faults in its first start gets the whole plan before that.
func (g Guest) Split() (boot Guest, updates []native.Update) {
	boot = g
	boot.Plan = history.Plan{Faults: bootFaults(g.Plan.Faults)}
	boot.LoadsFirst = slices.ContainsFunc(g.Plan.Faults, func(f history.PlannedFault) bool { return f.Trigger.AtStart() })
	boot.Test = WithLoad(g.Test, g.bootLoad())
	load := Remainder{WithLoad(history.Test{}, g.Test), g.Test.Ops != nil, g.Plan}
	if load.Test.Branch, load.Test.Brief = nil, (history.Brief{}); g.Test.Plan != "" {
		load.Test.Plan = "written" // the harness needs only its faults
	}
	var late []history.PlannedFault
	if boot.LoadsFirst {
		load.Test.Brief.Sampled = g.Test.Brief.Sampled
	} else if g.Test.Plan != "" {
		load.Plan.Faults, late = splitLastLane(g.Plan.Faults)
	}
	updates = []native.Update{{Input: encode(load)}}
	if g.Test.Seed != boot.Test.Seed {
		updates[0].Seed = g.Test.Seed
	}
	if b := g.Test.Branch; b != nil {
		u := native.Update{At: time.Duration(b.At), Seed: b.Seed, Input: encode(history.Change{Branch: b})}
		if s := b.Sibling; s != nil {
			updates[0].Record = true // a power failure may lose an earlier write
			if u.Record, u.NoHolds = s.Since >= b.At, s.NoHolds; !u.Record {
				updates = append(updates, native.Update{At: time.Duration(s.Since), Record: true, Input: encode(history.Change{})})
			}
		}
		updates = append(updates, u)
	}
	if len(late) > 0 {
		first := late[0].At
		for i := range late {
			late[i].At -= first
		}
		updates = append(updates, native.Update{After: time.Duration(first), Input: encode(history.Change{Faults: late, Sampled: g.Test.Brief.Sampled})})
	}
	if b := g.Test.Brief; b.Loss != "" {
		updates = append(updates, native.Update{Outage: b.PowerFailure})
	}
	return boot, updates
}

func encode(v any) []byte {
	b, _ := json.Marshal(v) // it has been read from JSON, or has only plain values
	return b
}

// bootFaults returns what the set-up needs of a plan: whether to watch the requests between nodes.
func bootFaults(plan []history.PlannedFault) []history.PlannedFault {
	if slices.ContainsFunc(plan, nemesis.NeedsTaps) {
		return []history.PlannedFault{{Trigger: &history.Trigger{On: history.OnRequest}}}
	}
	return nil
}

// splitLastLane separates the lane that ends a run from the others. That is the only lane with
// optional faults, if it begins with one, and after all other faults have begun.
func splitLastLane(plan []history.PlannedFault) (others, last []history.PlannedFault) {
	at := slices.IndexFunc(plan, func(f history.PlannedFault) bool { return f.Trigger.MayMiss() })
	if at < 0 {
		return plan, nil
	}
	first := plan[at]
	for _, f := range plan {
		switch {
		case f.Lane == first.Lane && f.Phase == "" && f.At >= first.At:
			last = append(last, f)
		case f.Lane != first.Lane && f.At < first.At && !f.Trigger.MayMiss():
			others = append(others, f)
		default:
			return plan, nil
		}
	}
	return others, last
}
