//go:build !linux

package sockets

import (
	"net/netip"

	"rift/nemesis/internal/proc"
)

// Able returns an error: closing the connections of other programs needs Linux.
func Able() error { return proc.ErrLinux }

// List fails on this platform.
func List(string) ([]Connection, error) { return nil, proc.ErrLinux }

// Close fails on this platform.
func Close(string, int, netip.Addr, bool) ([]Connection, error) { return nil, proc.ErrLinux }

// Reset fails on this platform.
func Reset(string, []Connection) (int, error) { return 0, proc.ErrLinux }

// Silenced holds connections, which this platform does not support.
type Silenced struct{}

// Silence fails on this platform.
func Silence(string, int, []netip.Addr) (*Silenced, error) { return nil, proc.ErrLinux }

// Close does nothing.
func (*Silenced) Close() error { return nil }
