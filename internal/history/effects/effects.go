// Package effects infers from a history which operations took effect even though their responses
// did not say so.
//
// In Rift's workloads each value is written once. So a read of a value proves that the operation
// which wrote it took effect, whatever its response was.
package effects

import "rift/harness/history"

// Effect is what is known about whether an operation took effect.
type Effect uint8

// The zero value, Open, means that nothing is known: no later read settles the question.
const (
	Open    Effect = iota
	Nothing        // the operation only read, so there was nothing to take effect
	Seen           // another operation saw a value that only this one wrote
	Missing        // a later read would have shown the effect, and did not
)

// Finding is what is known of one operation.
type Finding struct {
	Effect Effect
	// for Seen: the position of the first operation that saw the value, and its key and value
	By         int
	Key, Value string
}

// Find returns a finding for each operation that did not complete with ok, by position. at returns
// the i-th of the given number of operations, in invocation order.
func Find(operations int, at func(i int) history.Operation) map[int]Finding {
	s := search{at: at, objects: make(map[string]*object), groups: make(map[string]bool), writes: make(map[int][]*write)}
	found := make(map[int]Finding)
	for i := range operations {
		if o := at(i); o.Type != history.OK {
			s.expect(i, o)
			found[i] = Finding{}
		}
	}
	for i := range operations {
		if len(s.writes) == 0 {
			break
		}
		if o := at(i); s.groups[o.Key] {
			s.compare(o)
			if o.Type == history.OK {
				s.look(i, o)
			}
		}
	}
	for i := range found {
		found[i] = s.judge(i)
	}
	return found
}

// search looks for the values that operations without an ok were to write.
type search struct {
	at      func(i int) history.Operation
	writes  map[int][]*write   // place of an operation -> its writes
	objects map[string]*object // those that are written to by these operations
	groups  map[string]bool    // the keys of these operations
}

// object is a register, a list, a set or a queue.
type object struct {
	writes  map[string]*write // by value
	writers int               // how many operations wrote to it, all together
	read    int               // the index at which the last read of it was invoked; -1: none
}

// write is a value that an operation without an ok was to write.
type write struct {
	object  *object
	key     string
	value   string
	life    life
	writers int // how many operations wrote this value
	by      int // the place of the first operation that saw it; -1: none
}

// expect notes what an operation was to write.
func (s *search) expect(i int, o history.Operation) {
	written(o, func(key string, value []byte, l life) {
		b := s.objects[key]
		if b == nil {
			b = &object{writes: make(map[string]*write), read: -1}
			s.objects[key] = b
		}
		w := b.writes[string(value)]
		if w == nil {
			w = &write{object: b, key: key, value: string(value), life: l, by: -1}
			b.writes[string(value)] = w
		}
		s.writes[i] = append(s.writes[i], w)
		s.groups[o.Key] = true
	})
}

// compare counts the writes to the same objects, and of the same values.
func (s *search) compare(o history.Operation) {
	written(o, func(key string, value []byte, _ life) {
		if b := s.objects[key]; b != nil {
			b.writers++
			if w := b.writes[string(value)]; w != nil {
				w.writers++
			}
		}
	})
}

// look notes which of the values an operation saw.
func (s *search) look(i int, o history.Operation) {
	shown(o, func(key string, value []byte) {
		b := s.objects[key]
		if b == nil {
			return
		}
		b.read = o.Index
		see := func(value []byte) {
			if w := b.writes[string(history.Canonical(value))]; w != nil && w.by < 0 {
				w.by = i
			}
		}
		see(value)
		for element := range elements(value) {
			see(element)
		}
	})
}

// judge returns the finding for an operation.
func (s *search) judge(i int) Finding {
	o := s.at(i)
	if onlyReads(o) {
		return Finding{Effect: Nothing}
	}
	f := Finding{}
	for _, w := range s.writes[i] {
		switch {
		case w.writers > 1 || w.by >= 0 && s.at(w.by).End < o.Index:
			// another operation wrote the same value, so it proves nothing
		case w.by >= 0:
			return Finding{Seen, w.by, w.key, w.value}
		case w.object.read > o.End && (w.life == kept || w.life == replaced && w.object.writers == 1):
			f.Effect = Missing
		}
	}
	return f
}
