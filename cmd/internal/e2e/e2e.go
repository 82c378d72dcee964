// Package e2e supports the tests that run the rift of `make build` as a user would. Each package
// below it has one subject:
//
//   - nodes: runs on real nodes, and what they leave behind;
//   - simulation: single runs of unmodified programs;
//   - failures: replaying, shrinking and debugging a run, and trying it on other builds;
//   - soaks: soaks and searches of stores;
//   - commands: soaks of test suites and tools.
//
// The tests of the command line itself are in cmd/riftcmd. A rule for a soak's verdict needs no run
// at all, and is tested on ledgers in internal/search/ledger.
package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"rift/harness/built"
)

// Repository is the absolute path of the repository.
var Repository = findRepository()

func findRepository() string {
	dir, _ := os.Getwd() // the tests then report their missing files
	for dir != filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			break
		}
		dir = filepath.Dir(dir)
	}
	return dir
}

// Main runs the tests of a package, and removes what they have shared. Call it from TestMain.
func Main(m *testing.M) (exit int) {
	defer removeShared()
	return built.Main(m)
}
