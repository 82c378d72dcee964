//go:build !linux

package netspace

import (
	"context"
	"errors"
	"net/netip"
	"time"
)

// errLinux is the error of all functions on this platform.
var errLinux = errors.New("network namespaces need Linux")

// Able returns an error: network namespaces need Linux.
func Able() error { return errLinux }

// Create fails on this platform.
func Create(string) error { return errLinux }

// Remove does nothing, since no namespace can exist on this platform.
func Remove(string) error { return nil }

// Inside fails on this platform, and does not run f.
func Inside(string, func() error) error { return errLinux }

// InNew fails on this platform, and does not run f.
func InNew(func() error) error { return errLinux }

// Try fails on this platform. Each outcome has the error.
func Try(_ context.Context, probes []Probe, _ time.Duration) []Outcome {
	outcomes := make([]Outcome, len(probes))
	for i := range outcomes {
		outcomes[i].Err = errLinux
	}
	return outcomes
}

// Measure fails on this platform. Each trace has the error.
func Measure(_ context.Context, streams []Stream) []Trace {
	traces := make([]Trace, len(streams))
	for i := range traces {
		traces[i].Err = errLinux
	}
	return traces
}

// Listen fails on this platform.
func (Stream) Listen(netip.Addr) (*Receiver, error) { return nil, errLinux }

// Send fails on this platform.
func (Stream) Send(uint16) ([]time.Time, error) { return nil, errLinux }
