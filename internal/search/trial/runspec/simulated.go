package runspec

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/harness/sim/native"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/nemesis"
	"rift/workloads"
)

// The defaults that differ for simulated runs.
const (
	SimTime        = 20 * time.Second
	SimRate        = 70
	SimConcurrency = "1n"
)

// FillForSimulation applies the settings that simulated runs need: nodes trace their state
// transitions, and a swarm without --nemesis gets all faults that can be simulated.
func (o *Options) FillForSimulation() error {
	s, err := o.findSystem()
	if err != nil {
		return err
	}
	if err := o.ChooseEngine(); err != nil {
		return err
	}
	if err := RunsOnEngine(o.Workload, o.Engine); err != nil {
		return err
	}
	set := make(map[string]string)
	if slices.ContainsFunc(OptionsOf(workloads.Workload{}, s), func(o history.Option) bool { return o.Name == "trace" }) {
		set["trace"] = "yes"
	}
	if o.Set = merged(set, o.Set); o.Engine == history.Native {
		return nil
	}
	if o.Nemesis = slices.Clone(o.Nemesis); o.Swarm && len(o.Nemesis) == 0 {
		o.Nemesis = simulatedKinds(s, o.Nodes)
	}
	if at := slices.Index(o.Nemesis, "hold-traffic"); at >= 0 {
		o.Nemesis[at] = holdTraffic
	}
	return nil
}

// Engines lists the values of --engine. With auto, a system runs as WebAssembly if it can.
var Engines = []string{"auto", history.Wasm, history.Native}

// ChooseEngine replaces a value of --engine by that of history.Test.Engine.
func (o *Options) ChooseEngine() error {
	s, err := o.findSystem()
	if err != nil {
		return err
	}
	if err := usage.OneOf("--engine", cmp.Or(o.Engine, Engines[0]), Engines); err != nil {
		return err
	}
	switch _, wasm := s.(harness.Simulated); {
	case o.Engine == history.Wasm && !wasm:
		return usage.Errorf("invalid --engine %s: %s has no WebAssembly build; use --engine %s", o.Engine, o.System, history.Native)
	case o.Engine == history.Native || !wasm:
		o.Engine = history.Native
	default:
		o.Engine = ""
	}
	return nil
}

// holdTraffic is hold-traffic without the target for which it may wait for a message.
const holdTraffic = "hold-traffic:leader+pair+minority+links"

// simulatedKinds returns the kinds of fault that both WebAssembly nodes and the system support.
// Some need an odd number of nodes.
func simulatedKinds(s harness.System, nodes int) []string {
	setting := nemesis.Setting{Test: history.Test{Nodes: MaxNodes - 1 + nodes%2}, Abilities: harness.Abilities(s)}
	return slices.DeleteFunc(sim.Kinds(), func(kind string) bool {
		return nemesis.Fit([]history.PlannedFault{{Kind: kind}}, setting) != nil
	})
}

// Simulable returns the options for the same test in the simulation, and the kinds of fault that
// had to be dropped. It returns an error if nothing of the test would be left.
func (o Options) Simulable() (simulated Options, missing []string, err error) {
	s, err := o.findSystem()
	if err != nil {
		return o, nil, err
	}
	if _, able := s.(harness.Simulated); !able || o.Program != "" {
		return o, nil, errors.New("only `rift sim` can simulate this program")
	}
	o.Nemesis = slices.DeleteFunc(slices.Clone(o.Nemesis), func(choice string) bool {
		kind, targets, _ := strings.Cut(choice, ":")
		if choice == NoFaults || choice == nemesis.Burst || slices.Contains(sim.Kinds(), kind) && !slices.Contains(strings.Split(targets, "+"), nemesis.Clients) {
			return false
		}
		missing = append(missing, kind)
		return true
	})
	plan, more := SimulablePlan(o.Plan, "")
	if o.Written != "" && len(more) > 0 {
		return o, nil, fmt.Errorf("the simulation does not support these faults of the plan: %s", strings.Join(more, ", "))
	}
	o.Plan, missing = plan, append(missing, more...)
	planned, err := nemesis.Expand(o.Plan, o.Seed, o.Time)
	if err != nil {
		return o, nil, err
	}
	if len(missing) > 0 && len(o.Nemesis)+len(planned) == 0 {
		return o, nil, fmt.Errorf("the simulation supports none of the requested faults: %s", strings.Join(missing, ", "))
	}
	// An unlimited rate would take very long in virtual time.
	o.Rate = cmp.Or(o.Rate, SimRate)
	return o, missing, o.FillForSimulation()
}

// SimulablePlan returns a plan without the lines that an engine cannot simulate, and the kinds of
// fault on those lines.
func SimulablePlan(text, engine string) (simulable string, missing []string) {
	lacks := func(f history.PlannedFault) bool {
		if engine == history.Native {
			return native.Check(f.Kind) != nil
		}
		return f.Target == nemesis.Clients || !slices.Contains(sim.Kinds(), f.Kind)
	}
	var lines []string
	for line := range strings.Lines(text) {
		faults, err := nemesis.Expand(line, 0, time.Hour)
		if err == nil && len(faults) > 0 && lacks(faults[0]) {
			missing = lists.AddOnce(missing, faults[0].Kind)
			continue
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, ""), missing
}

// NotSimulated lists the kinds of fault, and the workload, that a bug needs but the simulation
// lacks. It is empty if there are none.
func NotSimulated(b harness.Bug) string {
	var kinds []string
	choices, err := nemesis.ParseChoices(b.Nemesis)
	for _, c := range choices {
		kinds = append(kinds, c.Kind.Name)
	}
	planned, bad := nemesis.Expand(b.Plan, 1, time.Minute)
	for _, p := range planned {
		kinds = append(kinds, p.Kind)
	}
	if err := errors.Join(err, bad); err != nil {
		return err.Error()
	}
	kinds = slices.DeleteFunc(kinds, func(kind string) bool { return slices.Contains(sim.Kinds(), kind) })
	if RunsOnEngine(b.Workload, "") != nil {
		kinds = append(kinds, b.Workload)
	}
	slices.Sort(kinds)
	return strings.Join(slices.Compact(kinds), ", ")
}
