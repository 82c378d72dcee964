package state

import (
	"sync"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/values"
)

// An overlay shows readers the writes that are logged and whose fate is not known yet, as only the
// bug dirty-read does.
type overlay struct {
	machine *Machine
	mu      sync.Mutex
	pending map[string]pendingItem
}

type pendingItem struct {
	item
	exists bool
	by     *command.Command
}

// NewOverlay returns an overlay of m without pending writes.
func NewOverlay(m *Machine) *overlay { return &overlay{machine: m, pending: map[string]pendingItem{}} }

// Show shows the writes of commands, until hide is called with the same ones.
func (o *overlay) Show(commands []command.Command) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for i := range commands {
		c := &commands[i]
		if c.Op != command.OpPut && c.Op != command.OpDelete {
			continue
		}
		s := o.machine.State()
		old, exists := s.get(c.Key)
		if seen, ok := o.pending[c.Key]; ok {
			old, exists = seen.item, seen.exists
		}
		if holds(c, old, exists) {
			o.pending[c.Key] = pendingItem{item{value: values.Of(c.Value), revision: s.Revision + 1}, c.Op == command.OpPut, c}
		}
	}
}

// Hide ends what show began.
func (o *overlay) Hide(commands []command.Command) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for i := range commands {
		if key := commands[i].Key; o.pending[key].by == &commands[i] {
			delete(o.pending, key)
		}
	}
}

// Peek returns what a pending write makes of a key; nil if there is none.
func (o *overlay) Peek(key string) *Answer {
	o.mu.Lock()
	defer o.mu.Unlock()
	p, known := o.pending[key]
	if !known {
		return nil
	}
	a := &Answer{Revision: o.machine.State().Revision}
	if p.exists {
		a.Items = []kv.Item{p.item.shown(key)}
	}
	return a
}
