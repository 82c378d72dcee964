//go:build linux && amd64

package kernel

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/harness/history"
	"rift/harness/sim/internal/code"
	"rift/harness/sim/internal/journal"
	"rift/harness/sim/internal/tracee"
	"rift/internal/base/lists"
)

// This file names and records holds. In a run whose holds are named, it also describes them.

// maxHolds is how many holds are recorded. Of more, the last are kept.
const maxHolds = 100_000

// holdLog is the record of a world's holds.
type holdLog struct {
	on   bool // between BeginHolds and EndHolds
	list []*history.Hold
	// nil unless the world runs a command
	command *commandHolds
}

// An activeHold is a hold that has not ended.
type activeHold struct {
	*history.Hold
	place   *place // nil for a thread that wakes late
	module  *module
	watched map[uint64]*place // the places that show what other threads do meanwhile
}

// Held returns the holds so far. Their times are the world's.
func (w *World) Held() []history.Hold {
	return lists.Map(w.holds.list, func(h *history.Hold) history.Hold { return *h })
}

// Delayed returns for how long any of the machine's threads has been held so far.
func (m *Machine) Delayed() time.Duration { return m.delayed }

// hold makes the thread wait at a place, or after a wake-up if that is nil.
func (t *thread) hold(p *place, d time.Duration) { t.holdAs(history.WakeUps, p, d) }

// holdAs is like hold, with the name that the hold has if it has no place.
func (t *thread) holdAs(name string, p *place, d time.Duration) {
	w, h := t.world, &t.machine.holding
	d, last := w.holds.command.allow(t.machine, p, d)
	if d == 0 {
		return
	}
	a := &activeHold{Hold: &history.Hold{Time: w.now, For: d, Node: t.machine.Name, Thread: t.ID, Place: name}, place: p}
	if w.holds.command != nil {
		a.Node = t.process.program
	}
	if p != nil {
		a.Place = p.name()
		t.stopInCode()
		w.journal.Call(journal.Call{Time: w.now, Thread: t.ID, Name: "hold", Arg: p.Address, Result: int64(d)})
	}
	t.noteHold(p)
	if len(w.Holds) > 0 || last {
		a.watch(cmp.Or(p, t.callingPlace()))
	}
	w.holds.list = append(w.holds.list[max(0, len(w.holds.list)+1-maxHolds):], a.Hold)
	h.active = append(h.active, a)
	h.delayed, h.lastEnd = h.delayed+max(0, w.now+d-max(w.now, h.lastEnd)), max(h.lastEnd, w.now+d)
	t.sleep(d)
	h.active = remove(h.active, a)
	for address := range a.watched {
		a.module.disarm(address)
	}
}

// functionName returns the name of a function for Config.Holds. One that has none, or a name that
// does not fit in a list, is named by its file and address.
func (b *codeFile) functionName(fn code.Function) string {
	if fn.Name == "" || strings.ContainsAny(fn.Name, `,"+`) {
		return fmt.Sprintf("%s:%#x", b.name, fn.Start)
	}
	return fn.Name
}

// name returns the name of a place for Config.Holds: its function, and its offset in that.
func (p *place) name() string {
	if p.line != nil {
		return p.line.at
	}
	fn := p.module.Functions[p.function]
	return fmt.Sprintf("%s+%#x", p.module.functionName(fn), p.Address-fn.Start)
}

// splitName returns the function in the name of a place, and its offset or -1.
func splitName(name string) (function string, offset int64) {
	if at := strings.LastIndex(name, "+0x"); at >= 0 {
		if offset, err := strconv.ParseInt(name[at+1:], 0, 64); err == nil {
			return name[:at], offset
		}
	}
	return name, -1
}

// isNamed reports whether Config.Holds names a function, or a place in it.
func (m *module) isNamed(fn code.Function) bool {
	return slices.ContainsFunc(m.machine.world.Holds, func(name string) bool {
		function, _ := splitName(name)
		return code.Matches(function, m.functionName(fn))
	})
}

// namedPlaces returns those places of a function that Config.Holds names. If the function has no
// place at a named offset, the program has probably been rebuilt, and it returns all.
func (m *module) namedPlaces(fn code.Function, all []code.Place) (named []code.Place) {
	for _, name := range m.machine.world.Holds {
		function, offset := splitName(name)
		if !code.Matches(function, m.functionName(fn)) {
			continue
		}
		at := slices.IndexFunc(all, func(p code.Place) bool { return int64(p.Address-fn.Start) == offset })
		if at < 0 {
			return all
		}
		named = lists.AddOnce(named, all[at])
	}
	return named
}

// namesFunctions reports whether Config.Holds or Config.Functions names a compiled function.
func (w *World) namesFunctions() bool {
	return len(w.Functions) > 0 || slices.ContainsFunc(w.Holds, isFunctionName)
}

func isFunctionName(hold string) bool { return hold != history.WakeUps && !lineName.MatchString(hold) }

// checkNames returns an error if Config.Holds or Config.Functions names an unknown function.
func (w *World) checkNames() error {
	if !w.namesFunctions() {
		return nil
	}
	var all, own []string
	for _, b := range w.codeFiles {
		for i := 0; b != nil && i < len(b.Functions); i++ {
			if fn := b.Functions[i]; fn.Own {
				own = append(own, b.functionName(fn))
			} else if b.CanStop(fn.Entry()) {
				all = append(all, fn.Name)
			}
		}
	}
	for _, name := range w.Holds {
		if function, _ := splitName(name); isFunctionName(name) {
			if err := w.findFunction(function, own); err != nil {
				return fmt.Errorf("invalid --holds: %w", err)
			}
		}
	}
	for _, name := range w.Functions {
		if err := w.findFunction(name, append(all, own...)); err != nil {
			return fmt.Errorf("invalid trigger in the plan: %w", err)
		}
	}
	return nil
}

func (w *World) findFunction(given string, names []string) error {
	if slices.ContainsFunc(names, func(name string) bool { return code.Matches(given, name) }) {
		return nil
	}
	advice := "the compiler may have inlined it, or its name may have been stripped"
	if near := code.Nearest(given, names); len(near) > 0 {
		advice = "the nearest names are " + strings.Join(near, ", ") + ". If the compiler has inlined it, name its caller"
	} else if len(w.gaps) > 0 {
		advice = w.gaps[0].String()
	}
	return fmt.Errorf("no program of the nodes has a function %q; %s", given, advice)
}

// describe says where a place is: "main.cas, after Unlock (main.go:37)".
func (p *place) describe() string {
	b := p.module.codeFile
	text, known := b.described[p.Address]
	if !known {
		fn := b.Functions[p.function]
		if text = code.Short(fn.Name); fn.Name == "" {
			text = b.functionName(fn)
		}
		if relation := b.Relation(fn, p.Place); relation != "" {
			text += ", " + relation
		}
		text += " (" + cmp.Or(b.Line(fn, p.Place), fmt.Sprintf("%s, address %#x", b.name, p.Address)) + ")"
		b.described[p.Address] = text
	}
	return text
}

// callingPlace returns the place to which the thread will return from a synchronizing call, if it
// finds one near the top of its stack.
func (t *thread) callingPlace() *place {
	const words = 64
	for _, word := range tracee.ReadAll[uint64](t.Thread, t.Regs.Rsp, words) {
		for _, i := range t.process.text.images {
			function, ok := i.Enclosing(word - i.shift)
			if !ok || !i.Functions[function].Own {
				continue
			}
			for _, p := range i.placesOf(function) {
				if p.After && p.Address == word-i.shift {
					return &place{Place: p, module: i.module, function: function}
				}
			}
		}
	}
	return nil
}

// watch describes a hold at a place, which may be nil. It sets breakpoints at the synchronizing
// places of the nearest functions that have run, which are probably those of the same type or file.
func (a *activeHold) watch(at *place) {
	const most, farthest = 48, 200
	if at == nil {
		return
	}
	if at.line != nil {
		a.In = at.line.describe()
		return
	}
	m := at.module
	a.In, a.module, a.watched = at.describe(), m, make(map[uint64]*place)
	for step := 0; step < 2*farthest && len(a.watched) < most; step++ {
		function := at.function + (step+1)/2*(1-step%2*2)
		if function < 0 || function >= len(m.reached) || !m.reached[function] {
			continue
		}
		for _, p := range m.placesOf(function) {
			if p.After {
				a.watched[p.Address] = &place{Place: p, module: m, function: function}
				m.arm(p.Address)
			}
		}
	}
}

// passWatches adds the place that the thread has reached to the holds that watch it, once for each
// thread and function.
func (t *thread) passWatches(m *module, address uint64) {
	for _, a := range t.machine.holding.active {
		p := a.watched[address]
		if p == nil || a.module != m {
			continue
		}
		delete(a.watched, address)
		m.disarm(address)
		fn := m.Functions[p.function]
		passed := history.Passage{Thread: t.ID, Function: cmp.Or(code.Short(fn.Name), m.functionName(fn)), Line: m.Line(fn, p.Place)}
		if fn.InLibrary() && passed.Line != "" { // the store's code has been inlined there
			passed.Function, passed.Line = passed.Line, ""
		}
		a.addPassage(passed)
	}
}

func (a *activeHold) addPassage(passed history.Passage) {
	const most = 3
	if len(a.Meanwhile) < most && !slices.ContainsFunc(a.Meanwhile, func(other history.Passage) bool {
		return other.Thread == passed.Thread && other.Function == passed.Function
	}) {
		a.Meanwhile = append(a.Meanwhile, passed)
	}
}
