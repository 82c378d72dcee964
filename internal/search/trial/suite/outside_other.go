//go:build !linux

package suite

import (
	"context"
	"errors"
	"time"

	"rift/harness/history"
)

// Outside fails on this platform.
func Outside(context.Context, history.Exec, time.Duration) (Result, error) {
	return Result{}, errors.ErrUnsupported
}
