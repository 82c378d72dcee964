//go:build !linux

package podagent

import (
	"context"
	"errors"
)

// Main fails: pods run on Linux.
func Main(context.Context, []string) error { return errors.ErrUnsupported }
