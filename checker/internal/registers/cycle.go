package registers

import (
	"fmt"
	"maps"
	"slices"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/internal/base/lists"
)

// maxTried is how many links are tried in the search for a shortest cycle; maxProof is the most
// sentences in a proof.
const (
	maxTried = 64
	maxProof = 40
)

// addCycle reports the shortest cycle that it finds among the stuck accesses, with a proof of each
// link.
func (p *precedence) addCycle(b *breach.List, stuck []int32, kind string) {
	if !b.Wants(kind) {
		return
	}
	core := p.core(stuck)
	var best []int32
	tried := 0
	for _, l := range p.links { // every cycle has a link
		if !core[l.from] || !core[l.to] || best != nil && tried >= maxTried {
			continue
		}
		tried++
		if back := p.path(l.to, l.from, noRound, core); back != nil && (best == nil || len(back) < len(best)) {
			best = back
		}
	}
	best = p.shorten(append(best, best[0]))
	proof := &proof{precedence: p, told: make(map[link]bool), shown: make(map[int32]bool)}
	proof.tellPath(best)
	wrong := best[0]
	for _, i := range best {
		if !p.all[i].write {
			wrong = i
		}
	}
	delete(proof.shown, wrong)
	ops := p.operations(append(slices.Sorted(maps.Keys(proof.shown)), wrong)...)
	b.Put(kind, ops, proof.steps, p.circular(best))
}

// core returns the stuck accesses that are on cycles or between them. It repeatedly removes those
// without a stuck successor.
func (p *precedence) core(stuck []int32) map[int32]bool {
	core := make(map[int32]bool, len(stuck))
	for _, i := range stuck {
		core[i] = true
	}
	behind, before := make(map[int32]int, len(stuck)), make(map[int32][]int32, len(stuck))
	var ends []int32
	for _, i := range stuck {
		p.after(i, noRound, func(next int32) bool {
			if core[next] {
				behind[i]++
				before[next] = append(before[next], i)
			}
			return true
		})
		if behind[i] == 0 {
			ends = append(ends, i)
		}
	}
	for len(ends) > 0 {
		end := ends[len(ends)-1]
		ends = ends[:len(ends)-1]
		delete(core, end)
		for _, i := range before[end] {
			if behind[i]--; behind[i] == 0 {
				ends = append(ends, i)
			}
		}
	}
	return core
}

// circular describes a cycle in a sentence.
func (p *precedence) circular(path []int32) string {
	last := len(path) - 2
	s := fmt.Sprintf("The reads imply a cycle: %s must precede %s", p.name(path[0]), p.name(path[1]))
	for k := 1; k < last; k++ {
		s += fmt.Sprintf(", which must precede %s", p.name(path[k+1]))
	}
	return fmt.Sprintf("%s, which must precede %s.", s, p.name(path[0]))
}

// shorten removes the intermediate accesses from each run of one process in a path.
func (p *precedence) shorten(path []int32) []int32 {
	short := path[:1:1]
	for k := 1; k < len(path); k++ {
		last := k == len(path)-1
		if last || !p.inOrder(short[len(short)-1], path[k]) || !p.inOrder(path[k], path[k+1]) {
			short = append(short, path[k])
		}
	}
	return short
}

// inOrder reports whether a and b are accesses of one process, a first.
func (p *precedence) inOrder(a, b int32) bool {
	return p.all[a].process == p.all[b].process && p.place[a] < p.place[b]
}

// narrate describes a path without links, each access in a sentence.
func (p *precedence) narrate(path []int32) []string {
	steps := []string{p.tell(path[0], "")}
	for k := 1; k < len(path); k++ {
		lead := "Process %d continued: "
		if a, b := p.all[path[k-1]], p.all[path[k]]; !b.write && b.source == path[k-1] && a.process != b.process {
			lead = "Process %d saw that write: "
		}
		steps = append(steps, p.tell(path[k], fmt.Sprintf(lead, p.Events[p.all[path[k]].Start].Process)))
	}
	return steps
}

// proof explains each step of a path, premises first.
type proof struct {
	*precedence
	told  map[link]bool
	shown map[int32]bool // accesses that were mentioned
	steps []string
}

func (p *proof) tellPath(path []int32) {
	p.shown[path[0]] = true
	for k := 1; k < len(path); k++ {
		p.tellStep(path[k-1], path[k])
	}
}

func (p *proof) tellStep(a, b int32) {
	p.shown[b] = true
	switch x := p.all[b]; {
	case len(p.steps) >= maxProof:
	case p.inOrder(a, b):
		p.say("process %d performed its %s before its %s.", p.Events[x.Start].Process, p.what(a), p.what(b))
	case !x.write && x.source == a:
		p.say("%s precedes %s, which saw it.", p.name(a), p.name(b))
	default:
		for _, k := range p.from[a] {
			if l := p.links[k]; l.to == b {
				p.tellLink(l)
				return
			}
		}
	}
}

// tellLink proves a link: first the path that it relies on, then what follows from the read.
func (p *proof) tellLink(l link) {
	if p.told[l] {
		return
	}
	p.told[l] = true
	if l.read == l.from { // it saw a write that another one follows
		if source := p.all[l.read].source; source != initial {
			p.tellPath(p.shorten(p.path(source, l.to, l.round, nil)))
			p.say("so %s precedes %s, which overwrote the value read.", p.name(l.read), p.name(l.to))
			return
		}
		p.say("%s saw the initial value, so it precedes %s.", p.name(l.read), p.name(l.to))
		return
	}
	p.tellPath(p.shorten(p.path(l.from, l.read, l.round, nil)))
	p.say("but that read saw the write of %s, so %s precedes %s.", p.value(p.all[l.to]), p.name(l.from), p.name(l.to))
}

// say adds a sentence, once.
func (p *proof) say(format string, args ...any) {
	s := words.Capital(fmt.Sprintf(format, args...))
	p.steps = lists.AddOnce(p.steps, s)
}
