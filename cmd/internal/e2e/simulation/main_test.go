// Package simulation tests single simulated runs, mostly of unmodified programs.
package simulation

import (
	"os"
	"testing"

	"rift/cmd/internal/e2e"
)

func TestMain(m *testing.M) { os.Exit(e2e.Main(m)) }
