//go:build !linux

package reach

import (
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/proc"
)

// Connections are connections to a node.
type Connections struct{}

// Connect fails.
func Connect(fault.Host, int) (*Connections, error) { return nil, proc.ErrLinux }

// Close does nothing.
func (k *Connections) Close() {}
