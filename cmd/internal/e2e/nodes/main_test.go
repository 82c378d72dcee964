// Package nodes tests runs on real nodes, and what they leave behind.
package nodes

import (
	"os"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/cmd/riftcmd"
)

func TestMain(m *testing.M) {
	// A run in a test's process may start this program with a subcommand. Go test passes only
	// flags.
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		riftcmd.Main()
	}
	os.Exit(e2e.Main(m))
}
