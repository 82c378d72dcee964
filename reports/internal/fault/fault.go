// Package fault joins a run's fault plan with its evidence, to show what each fault did and when.
package fault

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/prose"
)

// A Fault is a planned fault and what became of it.
type Fault struct {
	ID        int
	Kind      string
	Label     string   // for plots: the kind and the affected nodes
	Planned   string   // as written in the plan
	Args      string   // its arguments: "delay=20ms"
	Nodes     []string // the affected nodes
	State     State
	Start     time.Duration
	End       time.Duration
	Healed    bool
	Summary   string         // what was measured at injection
	Sentences []string       // what was measured at each step
	Event     *history.Event // what it fell on; nil if that is not known

	effects []history.Effect
}

// Has reports whether the fault's kind has an effect.
func (f Fault) Has(effect history.Effect) bool {
	return history.Evidence{Kind: f.Kind, Effects: f.effects}.Has(effect)
}

// Injected reports whether the fault was injected, with or without proof that it took effect.
func (f Fault) Injected() bool { return f.State == Proven || f.State == Unproven }

// Awaited describes the event that the fault waited for and fell on. It is empty for a timed fault.
func (f Fault) Awaited() string {
	if f.Event == nil || f.Event.Nearest {
		return ""
	}
	return f.Event.Text
}

// A State says how far a fault got. Its value is a CSS class; Text is what readers see.
type State string

// The states of a fault.
const (
	Proven   State = "proven"
	Unproven State = "unproven"
	Skipped  State = "skipped"
	Unfired  State = "unfired"
	NotRun   State = "not-run"
)

// Text describes the state.
func (s State) Text() string {
	switch s {
	case Proven:
		return "took effect"
	case Unproven:
		return "no proven effect"
	case Skipped:
		return "skipped"
	case Unfired:
		return "never fired"
	}
	return "not injected"
}

// List joins the plan with the evidence, in plan order. Faults that have evidence but are missing
// from the plan come last.
func List(run *history.Run) []Fault {
	steps := make(map[int][]history.Evidence)
	for _, e := range run.Evidence {
		steps[e.Fault] = append(steps[e.Fault], e)
	}
	var list []Fault
	for _, p := range run.Plan.Faults {
		list = append(list, newFault(p, p.String()+args(p.Args), steps[p.ID], run.Length()))
		delete(steps, p.ID)
	}
	for _, id := range slices.Sorted(maps.Keys(steps)) {
		p := history.PlannedFault{ID: id, Kind: steps[id][0].Kind}
		list = append(list, newFault(p, p.Kind, steps[id], run.Length()))
	}
	return list
}

func args(m map[string]string) string {
	if len(m) == 0 {
		return ""
	}
	return " (" + prose.Pairs(m) + ")"
}

// maxFaults is the maximum length of the fault table.
const maxFaults = 400

// Shorten returns the faults for the table. If there are too many, it drops later faults that took
// effect, and keeps all others.
func Shorten(list []Fault) (shown []Fault, omitted int) {
	for _, f := range list {
		if f.State == Proven && len(shown) >= maxFaults {
			omitted++
			continue
		}
		shown = append(shown, f)
	}
	return shown, omitted
}

// newFault sums up the steps of one fault. A fault that was never healed lasts until end.
func newFault(p history.PlannedFault, planned string, steps []history.Evidence, end time.Duration) Fault {
	f := Fault{ID: p.ID, Kind: p.Kind, Planned: planned, Args: prose.Pairs(p.Args), Label: p.Kind, State: NotRun, End: end}
	for _, e := range steps {
		if e.Event != nil && !e.Event.Nearest && e.Event.Calls != "" {
			f.Sentences = append(f.Sentences, "The last file calls: "+e.Event.Calls+".")
		}
		f.Sentences = append(f.Sentences, sentence(e))
		f.Nodes = lists.AddOnce(f.Nodes, Nodes(e)...)
		switch e.Step {
		case history.StepInject:
			f.Start, f.Summary, f.effects = e.Time, e.Summary, e.Effects
			f.Label, f.Event = labelOf(p, e), e.Event
			switch {
			case e.Proven:
				f.State = Proven
			case e.Unfired:
				f.State = Unfired
			case e.Skipped:
				f.State = Skipped
			default:
				f.State = Unproven
			}
		case history.StepHeal:
			f.End, f.Healed = e.Time+e.Took, e.Error == ""
		}
	}
	return f
}

// labelOf returns the fault's kind and the affected nodes. A link fault affects all nodes, so its
// label names the target instead.
func labelOf(p history.PlannedFault, e history.Evidence) string {
	words := []string{p.Kind}
	if len(e.Links) > 0 && p.Target != "" && p.Target != strings.Join(e.Nodes, ",") {
		words = append(words, p.Target)
	}
	if len(e.Links) == 0 || len(e.Nodes) == 1 {
		words = append(words, e.Nodes...)
	}
	return strings.Join(words, " ")
}

// Nodes returns the nodes that a step names or, if there are none, the endpoints of its links.
func Nodes(e history.Evidence) []string {
	if len(e.Nodes) > 0 {
		return e.Nodes
	}
	var list []string
	for _, l := range e.Links {
		list = append(list, l[0], l[1])
	}
	slices.Sort(list)
	return slices.Compact(list)
}

func sentence(e history.Evidence) string {
	text := fmt.Sprintf("%s at %s: %s", e.Step, prose.Seconds(e.Time), e.Summary)
	if e.Error != "" {
		text += " Error: " + e.Error
	}
	return text
}

// Band is a fault as the plots draw it. Times are nanoseconds since the start of the run.
type Band struct {
	ID       int      `json:"id"`
	Kind     string   `json:"kind"`
	Label    string   `json:"label"`
	Nodes    []string `json:"nodes"`
	From     int64    `json:"from"`
	To       int64    `json:"to"`
	State    State    `json:"state"`
	Evidence string   `json:"evidence"` // the state, then a line for each step
	// Recovered is when the first operation succeeded after the heal; -1 if none did, or if the
	// fault was never healed.
	Recovered int64 `json:"recovered"`
	// Event describes the event that the fault waited for, if any.
	Event string `json:"-"`
}

// Bands returns the faults that were injected, in time order.
func Bands(list []Fault, ops []history.Operation) []Band {
	drawn := []Band{}
	var served []time.Duration
	for _, o := range ops {
		if o.Type == history.OK {
			served = append(served, o.Completed)
		}
	}
	slices.Sort(served)
	for _, f := range list {
		if !f.Injected() {
			continue
		}
		recovered := int64(-1)
		if next := sort.Search(len(served), func(i int) bool { return served[i] > f.End }); f.Healed && next < len(served) {
			recovered = int64(served[next])
		}
		drawn = append(drawn, Band{
			ID: f.ID, Kind: f.Kind, Label: f.Label, Nodes: f.Nodes,
			From: int64(f.Start), To: int64(f.End), State: f.State, Recovered: recovered,
			Event:    f.Awaited(),
			Evidence: f.State.Text() + "\n" + strings.Join(f.Sentences, "\n"),
		})
	}
	slices.SortStableFunc(drawn, func(a, b Band) int { return cmp.Compare(a.From, b.From) })
	return drawn
}

// Tally counts the faults of one kind.
type Tally struct {
	Kind            string
	Planned, Proven int
}

// Tallies counts faults by kind, in order of first appearance.
func Tallies(list []Fault) []Tally {
	var out []Tally
	for _, f := range list {
		at := slices.IndexFunc(out, func(t Tally) bool { return t.Kind == f.Kind })
		if at < 0 {
			at = len(out)
			out = append(out, Tally{Kind: f.Kind})
		}
		out[at].Planned++
		if f.State == Proven {
			out[at].Proven++
		}
	}
	return out
}

// Cut is a period in which the links between a node and some peers were cut, in either direction.
// Times are nanoseconds since the start of the run.
type Cut struct {
	Node  string   `json:"node"`
	From  int64    `json:"from"`
	To    int64    `json:"to"`
	Peers []string `json:"peers"`
}

// Cuts returns the peers that each node was cut off from, according to the evidence.
func Cuts(run *history.Run) []Cut {
	list := []Cut{}
	for _, in := range run.Evidence {
		if !in.Has(history.EffectCut) || in.Step != history.StepInject || in.Skipped {
			continue
		}
		end := run.Length()
		for _, out := range run.Evidence {
			if out.Fault == in.Fault && (out.Step == history.StepHeal || out.Step == history.StepChange) {
				end = out.Time + out.Took // held traffic may be released before the heal
				break
			}
		}
		for _, node := range Nodes(history.Evidence{Links: in.Links}) {
			c := Cut{Node: node, From: int64(in.Time), To: int64(end)}
			for _, l := range in.Links {
				for i := range l {
					if l[i] == node && !slices.Contains(c.Peers, l[1-i]) {
						c.Peers = append(c.Peers, l[1-i])
					}
				}
			}
			slices.Sort(c.Peers)
			list = append(list, c)
		}
	}
	return list
}
