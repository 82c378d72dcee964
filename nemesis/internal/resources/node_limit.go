package resources

import (
	"context"
	"errors"
	"sync/atomic"

	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
)

// nodeLimit is a limit on one node. It keeps what the node had before it was lowered for the first
// time.
type nodeLimit interface {
	// lower lowers the limit on a running node, and proves that it takes effect.
	lower(ctx context.Context, h fault.Host) (fault.Proof, error)
	// raise restores and verifies the node's original limit. h is nil if the node is down or held
	// by another fault.
	raise(ctx context.Context, h *fault.Host) (fault.Proof, error)
}

// limitSpec describes a nodeLimit: on the CPU or on memory if that field is set, or else on files.
type limitSpec struct {
	CPUShare   float64
	Headroom   int64
	SpareFiles int
}

func (s limitSpec) limit() nodeLimit {
	switch {
	case s.CPUShare > 0:
		return &cpuLimit{share: s.CPUShare}
	case s.Headroom > 0:
		return &memoryLimit{headroom: s.Headroom}
	}
	return &filesLimit{spare: s.SpareFiles}
}

// keptLimit is a nodeLimit on the node's machine, which raises it if the harness does not.
type keptLimit struct {
	limit   nodeLimit
	lowered atomic.Bool
}

var (
	newLimit = remote.NewFunc("limit.new", func(ctx context.Context, s limitSpec) (remote.Ref[*keptLimit], error) {
		l := &keptLimit{limit: s.limit()}
		return remote.Keep(ctx, l, l.release), nil
	})
	lowerLimit = remote.NewMethod("limit.lower", (*keptLimit).lower)
	raiseLimit = remote.NewMethod("limit.raise", (*keptLimit).raise)
)

func (l *keptLimit) lower(ctx context.Context, h fault.Host) (fault.Proof, error) {
	l.lowered.Store(true)
	return l.limit.lower(ctx, h)
}

func (l *keptLimit) raise(ctx context.Context, h *fault.Host) (fault.Proof, error) {
	proof, err := l.limit.raise(ctx, h)
	l.lowered.Store(err != nil)
	return proof, err
}

// release raises the limit if it is lowered, and does not wait for the proof.
func (l *keptLimit) release() error {
	if !l.lowered.Load() {
		return nil
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := l.raise(ctx, nil); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}
