//go:build linux && amd64

package kernel

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/harness/sim/internal/code"
	"rift/internal/history/behaviour"
)

// This file records the code that the nodes run and the lines that they log, so that runs can be
// compared. Each function has a breakpoint until it has run, and from then on each of its branches.
// Recording has no effect on the run.

// maxActivities limits the activities of a run.
const maxActivities = 200_000

// An activityLog has the activities since the last call of RecordActivities.
type activityLog struct {
	list []history.Activity
	seen map[string]bool // the log lines and file calls in the list
	fileLog
}

// blockLog is the part of a codeFile that records which of its code runs.
type blockLog struct {
	awaited map[uint64]int           // the indexes of functions, by the addresses that have not run
	frames  map[uint64]history.Frame // by their addresses; zero for the code of a library
}

// RecordActivities begins to record the nodes' activities. It forgets any earlier ones, but not
// which writes are unsynced.
func (w *World) RecordActivities() {
	if w.activities == nil {
		w.activities = &activityLog{fileLog: newFileLog()}
	}
	w.activities.list, w.activities.seen, w.activities.traced = nil, make(map[string]bool), 0
	for _, b := range w.codeFiles {
		if b != nil {
			b.awaitFunctions()
		}
	}
}

// Activities returns what has been recorded. Its times are the world's.
func (w *World) Activities() []history.Activity {
	if w.activities == nil {
		return nil
	}
	return slices.Clone(w.activities.list)
}

// note adds an activity of a machine.
func (l *activityLog) note(m *Machine, a history.Activity) {
	if a.Time, a.Node = m.world.now, m.Name; len(l.list) < maxActivities {
		l.list = append(l.list, a)
	}
}

// isNew reports whether it is called with a key for the first time.
func (l *activityLog) isNew(key ...any) bool {
	text := fmt.Sprintln(key...)
	isNew := !l.seen[text] && len(l.list) < maxActivities
	if isNew {
		l.seen[text] = true
	}
	return isNew
}

// awaitFunctions sets a breakpoint at each of the file's own functions.
func (b *codeFile) awaitFunctions() {
	if b.awaited == nil {
		b.blockLog = blockLog{make(map[uint64]int), make(map[uint64]history.Frame)}
	}
	for i, fn := range b.Functions {
		if fn.Listed() && !fn.Wraps() && !b.interpreter && !b.stripped {
			b.await(fn.Entry(), i)
		}
	}
}

func (b *codeFile) await(address uint64, function int) {
	if _, known := b.awaited[address]; !known {
		b.awaited[address] = function
		for _, m := range b.modules {
			m.arm(address)
		}
	}
}

// armAwaited gives a new module the breakpoints that the others of its file have.
func (m *module) armAwaited() {
	if m.awaited == nil && m.machine.world.activities != nil {
		m.awaitFunctions()
		return
	}
	for address := range m.awaited {
		m.arm(address)
	}
}

// noteCode records that the thread has reached an address, if that is awaited.
func (t *thread) noteCode(b *codeFile, address uint64) {
	function, awaited := b.awaited[address]
	if !awaited {
		return
	}
	delete(b.awaited, address)
	for _, m := range b.modules {
		m.disarm(address)
	}
	fn := b.Functions[function]
	if address == fn.Entry() {
		for _, p := range b.placesOf(function) {
			if p.Branch && p.Address != address {
				b.await(p.Address, function)
			}
		}
	}
	if frame := b.frameAt(fn, address); frame.Function != "" && b.serves {
		t.world.activities.note(t.machine, history.Activity{Kind: history.RanCode, Frames: []history.Frame{frame}, Entry: address == fn.Entry()})
	}
}

// shapes matches the type arguments in the name of a generic Go function, which can be very long.
var shapes = regexp.MustCompile(`\[go\.shape\..*\]`)

// frameAt describes an address in a function. It returns the zero frame if the compiler or a
// library has put the code there.
func (b *codeFile) frameAt(fn code.Function, address uint64) history.Frame {
	frame, known := b.frames[address]
	if !known && (address == fn.Entry() || b.IsOwnBranch(fn, address)) {
		frame = history.Frame{Function: shapes.ReplaceAllString(code.Short(fn.Name), "[...]"), Line: b.SourceLine(address), File: b.name, Address: address}
	}
	b.frames[address] = frame
	return frame
}

// noteHold records that a thread is held at a place, which may be nil. Among the many holds of a
// run that does not name their places, some would differ by chance.
func (t *thread) noteHold(p *place) {
	l := t.world.activities
	if l == nil || p == nil || len(t.world.Holds) == 0 || !l.isNew(history.HeldThread, p.name()) {
		return
	}
	var frame history.Frame
	if p.line != nil {
		frame = history.Frame{Function: p.line.function, Line: p.line.at, File: t.process.program}
	} else {
		fn := p.module.Functions[p.function]
		frame = history.Frame{Function: code.Short(fn.Name), Line: p.module.Line(fn, p.Place), File: p.module.name, Address: p.Address}
	}
	l.note(t.machine, history.Activity{Kind: history.HeldThread, Frames: []history.Frame{frame}})
}

// noteOutput records the lines that the running thread logs. An indented line belongs to the one
// before it, as in a stack trace.
func (w *World) noteOutput(data []byte) {
	const longest = 300 // bytes
	if w.activities == nil || w.thread == nil || w.thread.machine.Harness || w.thread.process.visitor {
		return
	}
	for line := range bytes.Lines(data) {
		if line[0] == ' ' || line[0] == '\t' {
			continue
		}
		if template := behaviour.Template(string(line)); template != "" && w.activities.isNew(history.LoggedLine, template) {
			text := strings.TrimSpace(strings.ToValidUTF8(string(line[:min(len(line), longest)]), ""))
			w.activities.note(w.thread.machine, history.Activity{Kind: history.LoggedLine, What: template, Line: text})
		}
	}
}
