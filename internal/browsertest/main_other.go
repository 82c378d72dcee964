//go:build !linux

package browsertest

import "testing"

// Main runs a package's tests, and returns their exit code.
func Main(m *testing.M) int { return m.Run() }
