//go:build !linux

package values

import "errors"

func punchHole(string, int64, int64) error { return errors.ErrUnsupported }
