// Package script lets a system do work of its own during a run, beside the workload's operations:
// a system file's checks, and the commands of its test templates.
package script

import (
	"context"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
)

// A Script is called at three times of a run. An error ends the run as an error of the test, and
// is no verdict on the system.
type Script interface {
	// SetUp is called once the system is ready, before any operation or fault.
	SetUp(ctx context.Context) error
	// Main is called when the load begins, and must return when over is closed. What it has begun
	// may continue until ctx ends, which is after Final has returned.
	Main(ctx context.Context, over <-chan struct{})
	// Final is called after the faults have healed, and after any final reads. recovered
	// reports whether all nodes serve again.
	Final(ctx context.Context, recovered bool) error
}

// A Source is a system that has scripts.
type Source interface {
	Scripts(r Run) []Script
}

// A Run is what scripts can do to the run in progress.
type Run struct {
	host.Executor
	// Test lacks its load during SetUp, since a simulation learns that only afterwards.
	Test  *history.Test
	Dir   string      // the run directory
	Nodes []host.Node // with the clients' address as From

	// Scratch returns a private directory outside the run directory, which lasts as long as the
	// run.
	Scratch func() (string, error)

	Now func() time.Duration // since the start of the run
	// NewProcess returns a number for a process of the history.
	NewProcess func() int
	// Record adds an event to the history.
	Record func(history.Op) history.Op
	// History returns the history so far.
	History func() (history.History, error)
	Observe func(history.Observation)

	// PauseFaults heals the active faults, and injects none for some time.
	PauseFaults func(time.Duration)
	// Protect keeps faults from hitting a node's processes, disk and clock, but not its links.
	Protect func(node string)
	// ReadSDK is that of [host.SDKReader]. It returns nil if the hosts have none.
	ReadSDK func(node, pattern string) []byte
}
