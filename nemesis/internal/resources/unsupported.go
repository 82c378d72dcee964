//go:build !linux

package resources

import (
	"context"

	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/proc"
)

func (p groupProbe) run(context.Context, func() bool) (int, error) { return -1, proc.ErrLinux }

type filesLimit struct{ spare int }

func ableToLimitFiles(fault.Cluster) error { return proc.ErrLinux }
func (l *filesLimit) lower(context.Context, fault.Host) (fault.Proof, error) {
	return fault.Proof{}, proc.ErrLinux
}

func (l *filesLimit) raise(context.Context, *fault.Host) (fault.Proof, error) {
	return fault.Proof{}, proc.ErrLinux
}
