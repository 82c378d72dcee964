//go:build !linux || !amd64

package native

import (
	"context"
	"fmt"
	"io"
	"runtime"
	"time"

	"rift/harness"
	"rift/internal/base/secret"
)

var errPlatform = fmt.Errorf("%w: that needs Linux on x86-64, and this is %s/%s\n"+
	"Test on real nodes instead, with `rift run` or `rift soak`: on Linux, they work on arm64 too",
	ErrUnavailable, runtime.GOOS, runtime.GOARCH)

// Run fails on this platform.
func Run(context.Context, Job, func(time.Duration), io.Writer) (Outcome, error) {
	return Outcome{}, errPlatform
}

// Snapshots has none on this platform.
type Snapshots struct{ Limit int64 }

// Run fails on this platform.
func (*Snapshots) Run(context.Context, Job, bool, func(time.Duration), io.Writer) (Outcome, error) {
	return Outcome{}, errPlatform
}

// Distrust does nothing on this platform.
func (*Snapshots) Distrust(string, io.Writer) {}

// FreeUnused does nothing on this platform.
func (*Snapshots) FreeUnused(time.Time) {}

// Restores returns 0 on this platform.
func (*Snapshots) Restores() int { return 0 }

// Close does nothing on this platform.
func (*Snapshots) Close() {}

// AwaitUpdate is never called here.
func AwaitUpdate(context.Context, int) ([]byte, error) { return nil, ErrUnavailable }

// Calm is true on this platform, where no seed runs.
func Calm(int64, int) bool { return true }

// Able fails on this platform.
func Able(context.Context) error { return errPlatform }

// Hosts returns nil, since no harness runs in a simulation on this platform.
func Hosts() harness.Hosts { return nil }

// Fail does nothing on this platform.
func Fail(error) {}

// keepDisk is never called here.
func keepDisk(string, string, secret.Set) error { return ErrUnavailable }

// SaveDisk is never called here.
func SaveDisk(context.Context, func(harness.Node) (harness.Launch, error)) error {
	return ErrUnavailable
}
