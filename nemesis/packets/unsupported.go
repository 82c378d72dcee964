//go:build !linux

package packets

import (
	"errors"
	"time"
)

// errLinux is the error of all functions on this platform.
var errLinux = errors.New("disturbing packets needs Linux with nftables")

// Filter disturbs packets, which this platform does not support.
type Filter struct{}

// Lose fails on this platform.
func Lose(Site, float64) (*Filter, error) { return nil, errLinux }

// Disturb fails on this platform.
func Disturb(Site, Effect) (*Filter, error) { return nil, errLinux }

// Able returns an error: disturbing packets needs Linux.
func Able() error { return errLinux }

// Hits fails on this platform.
func (f *Filter) Hits() (uint64, error) { return 0, errLinux }

// Waiting fails on this platform.
func Waiting(Site) (int, error) { return 0, errLinux }

// Flush does nothing.
func (f *Filter) Flush(time.Duration) {}

// Drain does nothing.
func (f *Filter) Drain() error { return nil }

// Close does nothing.
func (f *Filter) Close() error { return nil }

// Tables fails on this platform.
func Tables(string, string) ([]string, error) { return nil, errLinux }
