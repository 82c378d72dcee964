package proc

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/internal/base/remote"
)

// Held is a set of process handles on any machine. The caller must close it.
type Held struct{ remote.Ref[processes] }

type processes []Process

var (
	holdOne = remote.NewFunc("proc.hold", func(ctx context.Context, pid int) (remote.Ref[processes], error) {
		return hold(ctx, []int{pid})
	})
	holdFamily = remote.NewFunc("proc.holdFamily", func(ctx context.Context, first int) (remote.Ref[processes], error) {
		pids, err := Family(first)
		if err != nil {
			return remote.Ref[processes]{}, err
		}
		return hold(ctx, pids)
	})
	signalAll = remote.NewMethod("proc.signal", processes.signal)
	awaitAll  = remote.NewMethod("proc.ended", processes.ended)
)

// Hold opens a handle on a process. A process that is already gone counts as exited.
func Hold(ctx context.Context, m *remote.Machine, pid int) (Held, error) {
	ref, err := holdOne.Call(ctx, m, pid)
	return Held{ref}, err
}

// HoldFamily opens handles on the Family of a process.
func HoldFamily(ctx context.Context, m *remote.Machine, first int) (Held, error) {
	ref, err := holdFamily.Call(ctx, m, first)
	return Held{ref}, err
}

// Signal sends a signal to the processes that have not exited.
func (h Held) Signal(s unix.Signal) error {
	_, err := signalAll.Call(context.Background(), h.Ref, s)
	return err
}

// Ended reports whether all processes have exited. It waits for each for at most the given time, or
// until the context is done.
func (h Held) Ended(ctx context.Context, longest time.Duration) bool {
	ended, err := awaitAll.Call(ctx, h.Ref, longest)
	return ended && err == nil
}

func hold(ctx context.Context, pids []int) (remote.Ref[processes], error) {
	var all processes
	for _, pid := range pids {
		p, err := Open(pid)
		if errors.Is(err, unix.ESRCH) {
			continue
		}
		if err != nil {
			return remote.Ref[processes]{}, errors.Join(err, all.close())
		}
		all = append(all, p)
	}
	return remote.Keep(ctx, all, all.close), nil
}

func (all processes) signal(_ context.Context, s unix.Signal) (_ remote.None, err error) {
	for _, p := range all {
		err = errors.Join(err, p.Signal(s))
	}
	return remote.None{}, err
}

func (all processes) ended(ctx context.Context, longest time.Duration) (bool, error) {
	return !slices.ContainsFunc(all, func(p Process) bool { return !p.Ended(ctx, longest) }), nil
}

func (all processes) close() error {
	for _, p := range all {
		p.Close()
	}
	return nil
}
