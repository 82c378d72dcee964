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

// Every file keeps some of its records, so only holes can make room for them all.
func TestRemovedRecordsGiveTheirRoomBack(t *testing.T) {
	f := &files{dir: need.Disk(t, 8<<20), extents: map[uint64]extent{}}
	defer f.close()
	text := randomText(rand.New(rand.NewPCG(1, 2)), 100_000)
	for number := range uint64(200) {
		err := f.set(number, []byte(text))
		if number%10 != 1 && number > 0 {
			err = errors.Join(err, f.remove(number-1, 0))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for number := range f.extents {
		if b, err := f.get(number); err != nil || string(b) != text {
			t.Errorf("record %d has changed: %v", number, err)
		}
	}
}
