// Package commands tests soaks of test suites and tools.
package commands

import (
	"os"
	"testing"

	"rift/cmd/internal/e2e"
)

func TestMain(m *testing.M) { os.Exit(e2e.Main(m)) }
