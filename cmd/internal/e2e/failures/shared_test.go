package failures

import (
	"path/filepath"
	"strconv"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
)

// latest returns the newest run in a results directory.
func latest(t *testing.T, store string) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(filepath.Join(store, "latest"))
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// staleRead returns a results directory whose latest run is a stale read of the reference node,
// in its first 300 ms. Most seeds have one, but which ones depends on the node's code.
func staleRead(t *testing.T) (store string) {
	t.Helper()
	return e2e.Shared(t, "stale read", func(store string) {
		for seed := range 20 {
			switch code, out := e2e.Output(t, "sim", "--bin", built.Program(t, "node.wasm"), "--bug", "stale-read", "--seed", strconv.Itoa(seed),
				"--time", "300ms", "--nodes", "3", "--rate", "200", "--store", store); code {
			case e2e.ExitInvalid:
				return
			case e2e.ExitValid, e2e.ExitUnknown:
			default:
				t.Fatalf("exit %d\n%s", code, out)
			}
		}
		t.Fatal("none of 20 seeds shows a stale read")
	})
}

// staleReadUnderFaults is like staleRead for a longer run with the seed 2, on the node that rift
// has built in.
func staleReadUnderFaults(t *testing.T) (store string) {
	t.Helper()
	return e2e.Shared(t, "stale read under faults", func(store string) {
		e2e.Expect(t, e2e.ExitInvalid, "acknowledged", "sim", "--bug", "stale-read", "--seed", "2", "--time", "10s", "--store", store)
	})
}
