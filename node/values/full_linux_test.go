package values

import (
	"errors"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"rift/harness/need"
)

// TestAFullDiskHoldsNobodyUp writes more than the disk takes. Nobody waits for that, and the store
// can be closed.
func TestAFullDiskHoldsNobodyUp(t *testing.T) { inBothPlaces(t, testAFullDisk) }

func testAFullDisk(t *testing.T, length int) {
	dir := need.Disk(t, 40<<20)
	told := make(chan error, 1)
	s, err := Open(filepath.Join(dir, "values"), 1, func(err error) {
		select {
		case told <- err:
		default:
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error)
	go func() {
		r := rand.New(rand.NewPCG(1, 2))
		kept := make([]Value, 100<<20/length)
		for i := range kept {
			kept[i] = s.Keep(Of(randomText(r, length)))
		}
		runtime.KeepAlive(kept)
		ended <- s.Close()
	}()
	select {
	case err := <-ended:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(patience):
		t.Fatal("who writes waits for ever")
	}
	select {
	case err := <-told:
		if !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("the owner is told: %v", err)
		}
	default:
		t.Error("the owner is not told")
	}
}
