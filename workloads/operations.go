package workloads

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// operations performs the operations that a system file defines. The file's checks take the place
// of checkers and final reads.
var operations = Workload{
	Name:        history.OwnWorkload,
	Doc:         "the system file's own operations; its checks hold",
	Needs:       []string{history.OwnWorkload},
	OtherWrites: []string{history.OwnWorkload},
	Feature:     "the system's own operations",
	Main:        func(p Params) gen.Generator { return ownOperations{seed: p.Seed, all: p.Operations} },
	Checkers:    func() []checker.Named { return nil },
}

// templates generates nothing, since the harness schedules the commands itself.
var templates = Workload{
	Name:     history.TemplatesWorkload,
	Doc:      "the commands of Antithesis test templates; each succeeds, and its assertions hold",
	Needs:    []string{history.TemplatesWorkload},
	Feature:  "test commands",
	Main:     func(Params) gen.Generator { return gen.Phases() },
	Checkers: only("commands", checker.Commands{}),
}

const (
	// firstUnique is above the IDs of any rows that an application is likely to start with.
	firstUnique = 100_001
	maxAttempts = 3 // of a request whose outcome stays unknown
	// One in this many requests that may be retried is sent twice anyway. The server cannot tell
	// that from a client whose response was lost, or late.
	duplicateEvery = 20
)

// ownOperations generates a system file's operations, and repeats those that may be retried.
type ownOperations struct {
	seed    int64
	all     []history.OwnOperation
	next    int
	pending map[int]attempt // by worker; only those that may be retried
	again   []attempt
}

// An attempt is an operation, and how often it has been sent.
type attempt struct {
	gen.Op
	sent int
}

func (g ownOperations) Next(c gen.Context) (gen.Step, gen.Generator) {
	if len(g.all) == 0 {
		return gen.Step{}, g
	}
	var a attempt
	if len(g.again) > 0 {
		a, g.again = g.again[0], g.again[1:]
	} else {
		draw := gen.Draw(g.seed, g.next)
		o := g.pick(draw)
		a.Op = gen.Op{F: o.Name, Value: OwnArguments(o, int64(draw), g.next)}
		if g.next++; !o.Retry {
			return gen.Step{Status: gen.Ready, Op: a.Op}, g
		}
		if gen.Below(draw>>32, duplicateEvery) == 0 {
			g.again = []attempt{{a.Op, 1}}
		}
	}
	a.sent++
	pending := map[int]attempt{c.Worker: a}
	maps.Copy(pending, g.without(c.Worker))
	g.pending = pending
	return gen.Step{Status: gen.Ready, Op: a.Op}, g
}

func (g ownOperations) Observe(worker int, ended history.Type) gen.Generator {
	a, pending := g.pending[worker]
	if !pending {
		return g
	}
	if g.pending = g.without(worker); ended == history.Info && a.sent < maxAttempts {
		g.again = append(slices.Clip(g.again), a)
	}
	return g
}

// without returns the pending attempts of the other workers.
func (g ownOperations) without(worker int) map[int]attempt {
	others := maps.Clone(g.pending)
	delete(others, worker)
	return others
}

// pick returns an operation, with a chance in proportion to its weight.
func (g ownOperations) pick(draw uint64) history.OwnOperation {
	total := 0
	for _, o := range g.all {
		total += o.Weight
	}
	left, i := gen.Below(draw, total), 0
	for ; left >= g.all[i].Weight; i++ {
		left -= g.all[i].Weight
	}
	return g.all[i]
}

// OwnArguments generates the arguments of a run's nth operation, or returns nil if it has none. One
// that comes from an earlier operation gets a placeholder, which the harness replaces.
func OwnArguments(o history.OwnOperation, seed int64, n int) json.RawMessage {
	if len(o.Arguments) == 0 {
		return nil
	}
	values := make(map[string]json.RawMessage)
	for i, a := range o.Arguments {
		var value string
		switch draw := gen.Draw(seed, i); a.Kind {
		case history.ArgumentUnique:
			value = strconv.Itoa(firstUnique + n)
		case history.ArgumentUUID:
			value = fmt.Sprintf(`"%08x-%04x-4%03x-8%03x-%012d"`, uint32(draw), uint16(draw>>32), draw>>48&0xfff, i, n)
		case history.ArgumentRange:
			value = strconv.FormatInt(a.Low+int64(draw%uint64(a.High-a.Low+1)), 10)
		case history.ArgumentChoice:
			value = a.Values[gen.Below(draw, len(a.Values))]
		default:
			value = fmt.Sprintf(`"earlier %s for #%d"`, a.Operation, n)
		}
		values[a.Name] = json.RawMessage(value)
	}
	object, _ := json.Marshal(values) // they are valid
	return object
}
