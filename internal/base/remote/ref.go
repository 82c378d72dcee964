package remote

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
)

// Ref refers to a value that is kept on this or another machine.
type Ref[T any] struct {
	machine *Machine
	id      uint64 // on the agent

	// only on the machine that has the value
	value   T
	release func() error
}

// Keep keeps a value after the call that ctx belongs to. The call returns the Ref as its result.
// release, which may be nil, is called once: by Close, or by an agent whose harness is gone. An
// agent releases the newest values first.
func Keep[T any](ctx context.Context, v T, release func() error) Ref[T] {
	if release == nil {
		release = func() error { return nil }
	}
	r := Ref[T]{value: v, release: sync.OnceValue(release)}
	if k := keeperOf(ctx); k != nil {
		r.id = k.add(kept{v, r.release})
	}
	return r
}

// Here returns a Ref to a value of this machine that needs no release.
func Here[T any](v T) Ref[T] { return Ref[T]{value: v} }

// Value returns the value if it is on this machine, or else the zero value.
func (r Ref[T]) Value() T { return r.value }

// Machine returns the machine that has the value.
func (r Ref[T]) Machine() *Machine { return r.machine }

// Close releases the value. It does nothing to the zero Ref.
func (r Ref[T]) Close() (err error) {
	switch {
	case r.machine != nil:
		_, err = releaseValue.Call(context.Background(), r.machine, r.id)
	case r.release != nil:
		err = r.release()
	}
	return err
}

// MarshalJSON writes the number under which the agent keeps the value.
func (r Ref[T]) MarshalJSON() ([]byte, error) { return json.Marshal(r.id) }

// UnmarshalJSON reads what MarshalJSON wrote.
func (r *Ref[T]) UnmarshalJSON(b []byte) error { return json.Unmarshal(b, &r.id) }

// bind records the machine from which the Ref came.
func (r *Ref[T]) bind(m *Machine) { r.machine = m }

var releaseValue = NewFunc("remote.release", func(ctx context.Context, id uint64) (None, error) {
	return None{}, keeperOf(ctx).release(id)
})

// keeper has the values that an agent keeps.
type keeper struct {
	mu     sync.Mutex
	last   uint64
	values map[uint64]kept
}

type kept struct {
	value   any
	release func() error
}

type keeperKey struct{}

// keeperOf returns the keeper of the agent that serves a call, or nil in a plain call.
func keeperOf(ctx context.Context) *keeper {
	k, _ := ctx.Value(keeperKey{}).(*keeper)
	return k
}

func (k *keeper) add(v kept) (id uint64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.last++
	k.values[k.last] = v
	return k.last
}

func (k *keeper) find(id uint64) any {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.values[id].value
}

func (k *keeper) release(id uint64) error {
	k.mu.Lock()
	v, ok := k.values[id]
	k.mu.Unlock()
	if !ok {
		return nil
	}
	err := v.release() // still listed, so that releaseAll waits for it
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.values, id)
	return err
}

// releaseAll releases all values, the newest first.
func (k *keeper) releaseAll() (err error) {
	k.mu.Lock()
	ids := slices.Sorted(maps.Keys(k.values))
	k.mu.Unlock()
	for _, id := range slices.Backward(ids) {
		err = errors.Join(err, k.release(id))
	}
	return err
}
