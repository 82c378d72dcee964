// Package failures tests what follows a failed run: replays, shrinking, debugging, and
// tests of other builds.
package failures

import (
	"os"
	"testing"

	"rift/cmd/internal/e2e"
)

func TestMain(m *testing.M) { os.Exit(e2e.Main(m)) }
