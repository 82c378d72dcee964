//go:build !linux

package lossyfs

import (
	"context"
	"errors"
	"math/rand/v2"
)

// errLinux is the error of all functions on this platform.
var errLinux = errors.New("lossy file systems need Linux")

// FS is a lossy file system, which this platform does not support.
type FS struct{}

// Mount fails on this platform.
func Mount(Options) (*FS, error) { return nil, errLinux }

// Sweep finds nothing, since nothing can be mounted on this platform.
func Sweep(string) ([]string, error) { return nil, nil }

// Remount fails on this platform.
func (f *FS) Remount() error { return errLinux }

// Mountpoint returns "".
func (f *FS) Mountpoint() string { return "" }

// Mounted returns false.
func (f *FS) Mounted() bool { return false }

// Intercepted returns false.
func (f *FS) Intercepted() bool { return false }

// Writes returns 0.
func (f *FS) Writes() int { return 0 }

// Close does nothing.
func (f *FS) Close() error { return nil }

// FilterCalls fails on this platform.
func (f *FS) FilterCalls() error { return errLinux }

// CountSyncs fails on this platform.
func (f *FS) CountSyncs(int) error { return errLinux }

// Sync fails.
func (f *FS) Sync() error { return errLinux }

// PowerFail fails on this platform.
func (f *FS) PowerFail(Loss, *rand.Rand) (Lost, error) { return Lost{}, errLinux }

// PowerFailKeeping fails on this platform.
func (f *FS) PowerFailKeeping([]string, Loss, *rand.Rand) (Lost, error) { return Lost{}, errLinux }

// FlipAtRest fails on this platform.
func (f *FS) FlipAtRest(string, *rand.Rand) (Damage, error) { return Damage{}, errLinux }

// TruncateTail fails on this platform.
func (f *FS) TruncateTail(string, int64, *rand.Rand) (Damage, error) { return Damage{}, errLinux }

// A Recording keeps writes, which this platform does not support.
type Recording struct{}

// Record returns a recording that stays empty.
func (f *FS) Record(string) *Recording { return new(Recording) }

// Stop does nothing.
func (r *Recording) Stop() {}

// Await returns 0.
func (r *Recording) Await(context.Context) int { return 0 }

// AwaitUsable returns false.
func (r *Recording) AwaitUsable(context.Context) bool { return false }

// Lose fails on this platform.
func (r *Recording) Lose(*rand.Rand) (Damage, error) { return Damage{}, errLinux }

// Misdirect fails on this platform.
func (r *Recording) Misdirect(*rand.Rand) (Damage, error) { return Damage{}, errLinux }

// Arm fails on this platform.
func (f *FS) Arm(Faults) (*Armed, error) { return nil, errLinux }

// Counts returns zeros.
func (f *FS) Counts() Counts { return Counts{} }

// Armed is a set of faults, which this platform does not support.
type Armed struct{}

// Disarm does nothing.
func (a *Armed) Disarm() {}

// Bitten returns nil.
func (a *Armed) Bitten() <-chan struct{} { return nil }

// Counts returns zeros.
func (a *Armed) Counts() Counts { return Counts{} }

// SetStage does nothing.
func (f *FS) SetStage(string) {}

// Observe does nothing.
func (f *FS) Observe(func(call, path string, u Unsynced)) {}

// Unsynced returns the zero value.
func (f *FS) Unsynced() Unsynced { return Unsynced{} }

// Points returns nil.
func (f *FS) Points() []PointCount { return nil }

// Last returns the zero value.
func (f *FS) Last() Passage { return Passage{} }

// SetTrap returns a trap that catches nothing.
func (f *FS) SetTrap(Filter) *Trap { return new(Trap) }

// A Trap catches a call, which this platform does not support.
type Trap struct{}

// Await fails on this platform.
func (t *Trap) Await(context.Context) (Passage, error) { return Passage{}, errLinux }

// Follow does nothing.
func (t *Trap) Follow(int) {}

// Release returns the zero value.
func (t *Trap) Release(bool) Outcome { return Outcome{} }
