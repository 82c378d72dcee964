package runcmd

import (
	"cmp"
	"slices"
	"strings"

	"rift/cmd/internal/check/promise"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/system"
	"rift/internal/base/lists"
	"rift/internal/search/trial/runspec"
	"rift/internal/systemfile"
	"rift/nemesis"
	"rift/workloads"
)

// A section is one part of the output of rift list.
type section struct {
	name    string
	use     string // how to pass its entries to rift
	brief   bool   // on a terminal, list only the names
	entries []entry
}

func (s section) names() []string {
	return lists.Map(s.entries, func(e entry) string { return e.name })
}

// An entry is one item in a section.
type entry struct {
	name, doc string
	details   [][]string // names and values
	flags     [][]string // related flags and their descriptions
}

// add adds a detail or a flag, unless it has no value.
func (e *entry) add(name string, values ...string) {
	value := strings.Join(values, ", ")
	switch {
	case value == "":
	case strings.HasPrefix(name, "--"):
		e.flags = append(e.flags, []string{name, value})
	default:
		e.details = append(e.details, []string{name, value})
	}
}

func sections() []section {
	all := []section{
		{name: "workloads", use: "--workload NAME"},
		{name: "faults", use: "--nemesis NAME,NAME"},
		{name: "systems", use: "rift run NAME, or a system file such as kv.yaml"},
		{name: "bugs", use: "--bug NAME", brief: true},
		{name: "histories", use: "rift check --workload NAME FILE", brief: true},
	}
	for _, w := range workloads.All {
		all[0].entries = append(all[0].entries, aboutWorkload(w))
	}
	for _, k := range nemesis.AllKinds() {
		e := entry{name: k.Name, doc: k.Doc}
		e.add("targets", append(append([]string{}, k.Targets...), k.Named...)...)
		e.add("how", k.How)
		e.add("needs", k.Needs)
		e.add("evidence", k.Proof)
		all[1].entries = append(all[1].entries, e)
	}
	points := entry{name: nemesis.CrashPoints, doc: "Injects kills, power failures, and failed and blocked calls at the store's crash points."}
	points.add("targets", nemesis.One, nemesis.All)
	lag := entry{name: nemesis.Lag, doc: "Isolates or pauses one node for about half of the time, so that it falls far behind."}
	lag.add("targets", nemesis.One)
	burst := entry{name: nemesis.Burst, doc: "Injects the other faults in bursts: one, and a few more at its start, at its end or at the events that it causes."}
	scenario := entry{name: nemesis.Scenario, doc: "Injects the other faults, or all, in short scenarios, such as a power failure of the followers while the leader is cut off."}
	scenario.add("targets", nemesis.ScenarioGroups()...)
	sweep := entry{name: nemesis.MessageSweep, doc: "Loses and delays each kind of request between nodes and its response, and kills or pauses the caller at either."}
	sweep.add("targets", nemesis.One, nemesis.WithoutKills)
	s3 := entry{name: nemesis.ObjectSweep, doc: "Fails each kind of request to the S3 service in each way, once or until the caller gives up, and kills nodes in between."}
	s3.add("targets", nemesis.One, nemesis.WithoutKills, nemesis.BeforeCrashes)
	all[1].entries = append(all[1].entries, points, lag, burst, scenario, sweep, s3)
	for _, make := range system.All {
		s := make("")
		all[2].entries = append(all[2].entries, aboutSystem(s))
		for _, b := range s.Bugs() {
			// systems may share a bug
			if !slices.ContainsFunc(all[3].entries, func(e entry) bool { return e.name == b.Name }) {
				all[3].entries = append(all[3].entries, aboutBug(b, s))
			}
		}
	}
	for _, name := range runspec.ReadySystems() {
		all[2].entries = append(all[2].entries, entry{name: name, doc: systemfile.ReadyDoc(name)})
	}
	for _, p := range promise.All {
		e := entry{name: p.Name, doc: p.Doc}
		e.add("functions", strings.ReplaceAll(p.Calls, "`", ""))
		for _, s := range p.Settings {
			e.add(s.Flag(), s.Doc)
		}
		all[4].entries = append(all[4].entries, e)
	}
	return all
}

func aboutWorkload(w workloads.Workload) entry {
	e := entry{name: w.Name, doc: w.Doc}
	e.add("functions", w.Needs...)
	e.add("optional", w.Optional...)
	e.addOptions(w.Options)
	return e
}

func aboutBug(b harness.Bug, s harness.System) entry {
	e := entry{name: b.Name, doc: b.Doc}
	e.add("system", s.Name())
	e.add("workload", b.Workload)
	e.add("faults", runspec.BugFaults(b))
	e.add("found by", b.Checker)
	return e
}

// aboutSystem describes a system's workloads, options, bugs and custom faults.
func aboutSystem(s harness.System) entry {
	e := entry{name: s.Name(), doc: s.Doc()}
	e.add("workloads", runspec.WorkloadsOf(s)...)
	e.addOptions(runspec.OptionsOf(workloads.Workload{}, s))
	bugs := lists.Map(s.Bugs(), func(b harness.Bug) string { return b.Name })
	e.add("bugs", bugs...)
	if b, ok := s.(harness.Breakable); ok {
		for _, f := range b.OwnFaults() {
			e.add("--nemesis "+f.Name, cmp.Or(f.Doc, "a custom fault"))
		}
	}
	return e
}

// addOptions adds the options that --set accepts.
func (e *entry) addOptions(options []history.Option) {
	for _, o := range options {
		doc := o.Doc
		if len(o.Allowed) > 0 {
			doc = strings.TrimPrefix(doc+"; one of: "+strings.Join(o.Allowed, ", "), "; ")
		}
		e.add("--set "+o.Name+"="+o.Usual, cmp.Or(doc, "any value"))
	}
}
