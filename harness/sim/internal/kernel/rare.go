//go:build linux && amd64

package kernel

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/sim/internal/code"
	"rift/internal/history/behaviour"
)

// This file tells the code that a healthy cluster runs from the rare code of its elections,
// catch-ups and other transitions.
//
// A site is the entry of a function, the target of a branch, or a place next to a lock. It is
// routine if it runs repeatedly before the first RareTrap is set, and rare otherwise. A hit removes
// its breakpoint on that machine, and each new trap sets those of the rare sites again. So a loop
// or a retry costs one stop, and gets no more faults than code that runs once.

const (
	// A program with more code than this has enough functions, so its branches get no sites.
	maxBranchedSize = 2 << 20
	// maxLineSites limits the kinds of log line that stand in for the code of an interpreter.
	maxLineSites = 2000
)

// A site is a place in the code, or a kind of log line, on all machines.
type site struct {
	file     *codeFile // nil for a log line
	function int       // its index
	address  uint64
	line     string

	place      code.Place // zero for most entries
	ranHealthy bool
	routine    bool
	reached    bool           // as a rare site
	seen       [stepKinds]int // how often it has led to each kind of step, while a trap was set
}

// name returns the name of the site in a plan.
func (s *site) name() string {
	if s.file == nil {
		return s.line
	}
	fn := s.file.Functions[s.function]
	if s.address == fn.Entry() {
		return s.file.functionName(fn)
	}
	return fmt.Sprintf("%s+%#x", s.file.functionName(fn), s.address-fn.Start)
}

// describe says where the site is: "on_vote (election.c:57)".
func (s *site) describe() string {
	if s.file == nil {
		return fmt.Sprintf("the code that logs %q", s.line)
	}
	fn := s.file.Functions[s.function]
	line := s.file.SourceLine(s.address)
	if s.place.Sync {
		line = s.file.Line(fn, s.place)
	}
	if line != "" && fn.Name != "" {
		return fmt.Sprintf("%s (%s)", shapes.ReplaceAllString(code.Short(fn.Name), "[...]"), line)
	}
	return s.name()
}

// weight returns the site's share of the traps. An unusual branch in a routine function often
// depends only on the data, as when a page of a tree is split.
func (s *site) weight() float64 {
	if s.file != nil && s.file.sites[s.file.Functions[s.function].Entry()].routine {
		return 0.3
	}
	return 1
}

// rareLog is what a world knows about its sites.
type rareLog struct {
	watching bool
	set      int     // traps so far
	onTrial  []*site // see learn
	lines    map[string]*site
	reached  []history.RareCode
	traps    []*RareTrap
	odds     [stepKinds]odds
}

// siteLog is the part of a codeFile that has its sites.
type siteLog struct {
	sites    map[uint64]*site
	branched map[int]bool // the functions whose branches have sites
}

// rareHits is what one machine has done since the last trap was set.
type rareHits struct {
	passed map[*site]bool   // they have no breakpoint on this machine
	causes [stepKinds]*site // the rarest of them since its last step of each kind
	latest time.Duration    // when it last passed one
}

// RareCode returns the rare sites that have run, in order. Their times are the world's.
func (w *World) RareCode() []history.RareCode { return slices.Clone(w.rare.reached) }

// watchSites begins to learn which code is routine.
func (w *World) watchSites() {
	w.rare.watching, w.rare.lines = true, make(map[string]*site)
	for _, m := range w.machines {
		for _, module := range m.modules {
			if b := module.codeFile; b.serves && !b.interpreter && b.sites == nil {
				b.siteLog = siteLog{make(map[uint64]*site), make(map[int]bool)}
				for i, fn := range b.Functions {
					if fn.Own && !fn.InLibrary() && !fn.Wraps() {
						b.addSite(i, fn.Entry())
					}
				}
				for i, reached := range b.reached { // a loop may never enter its function again
					if reached && b.sites[b.Functions[i].Entry()] != nil {
						b.addBranches(i)
					}
				}
			}
		}
	}
}

// addSite returns the site at an address. A new one gets breakpoints.
func (b *codeFile) addSite(function int, address uint64) *site {
	if b.sites[address] == nil {
		b.sites[address] = &site{file: b, function: function, address: address}
		for _, m := range b.modules {
			m.arm(address)
		}
	}
	return b.sites[address]
}

func (b *codeFile) addBranches(function int) {
	if b.branched[function] {
		return
	}
	b.branched[function] = true
	for _, p := range b.placesOf(function) {
		if p.Sync || p.Branch && b.ownSize <= maxBranchedSize {
			b.addSite(function, p.Address).place = p
		}
	}
}

// armSites gives a new module the breakpoints that the others of its file have.
func (m *module) armSites() {
	for address, s := range m.sites {
		if !s.routine {
			m.arm(address)
		}
	}
}

// rearmSites sets the breakpoints of all rare sites again.
func (w *World) rearmSites() {
	for _, m := range w.machines {
		for s := range m.rare.passed {
			if s.file != nil {
				m.module(s.file).arm(s.address)
			}
		}
		m.rare = rareHits{}
	}
}

// setRoutine removes or restores the breakpoints of a site that no machine has passed.
func (s *site) setRoutine(routine bool) {
	if s.routine = routine; s.file == nil {
		return
	}
	for _, m := range s.file.modules {
		if routine {
			m.disarm(s.address)
		} else {
			m.arm(s.address)
		}
	}
}

// learn notes that a site has run in the healthy cluster. Even there a node may lag once, so a
// site stays routine only if it runs again after a while.
func (w *World) learn(s *site) {
	const while = 300 * time.Millisecond
	if s.setRoutine(true); s.ranHealthy {
		return
	}
	log := &w.rare
	if s.ranHealthy, log.onTrial = true, append(log.onTrial, s); len(log.onTrial) == 1 {
		w.Schedule(while, func() {
			for _, s := range log.onTrial {
				s.setRoutine(false)
			}
			log.onTrial = nil
		})
	}
}

// passSite notes that the thread has reached a site, which may be nil. It returns nil unless a trap
// catches the thread there.
func (t *thread) passSite(s *site) (wait func()) {
	m, log := t.machine, &t.world.rare
	if s == nil || s.routine || m.rare.passed[s] {
		return nil
	}
	if s.file != nil {
		s.file.addBranches(s.function)
	}
	if log.set == 0 {
		t.world.learn(s)
		return nil
	}
	if s.file != nil && !s.reached && !s.isOwn() {
		s.setRoutine(true)
		return nil
	}
	if m.rare.passed == nil {
		m.rare.passed = make(map[*site]bool)
	}
	if m.rare.passed[s] = true; s.file != nil {
		m.module(s.file).disarm(s.address)
	}
	if m.lastRead <= m.processes[0].started { // crash points cover the start of a node
		return nil
	}
	if !s.reached {
		s.reached, log.reached = true, append(log.reached, history.RareCode{Name: s.name(), Time: t.world.now})
	}
	if len(log.traps) == 0 {
		return nil
	}
	return t.passRareTraps(s)
}

// isOwn reports whether the site is in the store's source, and was not added by the compiler.
func (s *site) isOwn() bool {
	fn := s.file.Functions[s.function]
	return s.address == fn.Entry() || s.place.Sync || !s.file.Go || s.file.IsOwnBranch(fn, s.address)
}

// passLines treats the lines that the running thread logs as sites, if its code has none.
func (w *World) passLines(data []byte) {
	t := w.thread
	if !w.rare.watching || t == nil || t.machine.Harness || t.process.visitor ||
		slices.ContainsFunc(t.process.text.images, func(i *image) bool { return i.sites != nil }) {
		return
	}
	for line := range bytes.Lines(data) {
		if line[0] == ' ' || line[0] == '\t' { // it continues the one before it
			continue
		}
		template := behaviour.Template(string(line))
		if w.rare.lines[template] == nil && template != "" && len(w.rare.lines) < maxLineSites {
			w.rare.lines[template] = &site{line: template}
		}
		t.passSite(w.rare.lines[template])
	}
}
