//go:build linux && amd64

package native

import "errors"

// runCommand runs the job's command in place of a harness.
func (s *supervisor) runCommand() error { return errors.ErrUnsupported }
