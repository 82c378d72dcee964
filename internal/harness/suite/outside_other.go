//go:build !linux

package suite

import (
	"context"
	"errors"

	"rift/harness/history"
)

// Outside fails on this platform.
func Outside(context.Context, history.Exec) ([]string, error) { return nil, errors.ErrUnsupported }
