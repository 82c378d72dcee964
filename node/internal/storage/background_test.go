package storage

import (
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"rift/internal/base/bubble"
)

func always() bool { return true }

func TestBackgroundWriteIsReadableBeforeItIsDurable(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		disk := &stallingStore{raft.NewInmemStore(), make(chan struct{})}
		s := NewLogStore(disk, time.Second, always)
		s.WriteInBackground(always)
		var entry raft.Log
		if err := errors.Join(s.StoreLogs(logsOf(4, 5)), s.GetLog(5, &entry), s.AwaitDurable(3)); err != nil {
			t.Fatal(err)
		}
		if last, _ := s.LastIndex(); last != 5 || entry.Index != 5 || s.Stalled() {
			t.Errorf("last index %d, entry %d, stalled %t; want 5, 5, false", last, entry.Index, s.Stalled())
		}
		if err := s.AwaitDurable(4); !errors.Is(err, ErrStalled) {
			t.Errorf("AwaitDurable on a hanging disk: %v", err)
		}
		if err := s.StoreLogs(logsOf(6)); !errors.Is(err, ErrStalled) || !s.Stalled() {
			t.Errorf("the next write: %v, stalled %t", err, s.Stalled())
		}
		close(disk.release)
		// Raft takes the entries for stored, so they must stay although they are late.
		if err := errors.Join(s.AwaitDurable(5), disk.GetLog(5, &entry)); err != nil || s.Stalled() {
			t.Errorf("after the write: %v, stalled %t", err, s.Stalled())
		}
	})
}

func TestWritesThatMustWaitForTheDisk(t *testing.T) {
	for kind, allowed := range map[raft.LogType]bool{raft.LogConfiguration: true, raft.LogCommand: false} {
		bubble.Test(t, func(t *testing.T) {
			disk := &stallingStore{raft.NewInmemStore(), make(chan struct{})}
			defer close(disk.release)
			s := NewLogStore(disk, time.Second, always)
			s.WriteInBackground(func() bool { return allowed })
			if err := s.StoreLog(&raft.Log{Index: 1, Type: kind}); !errors.Is(err, ErrStalled) {
				t.Errorf("%v on a hanging disk: %v", kind, err)
			}
		})
	}
}

type unwritableStore struct{ raft.LogStore }

func (unwritableStore) StoreLogs([]*raft.Log) error { return errPowerCut }

func TestFailedBackgroundWriteIsNeverDurable(t *testing.T) {
	s := NewLogStore(unwritableStore{}, time.Minute, always)
	s.WriteInBackground(always)
	if err := s.StoreLogs(logsOf(1)); err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{s.AwaitDurable(1), s.StoreLogs(logsOf(2)), s.AwaitDurable(1)} {
		if !errors.Is(err, errPowerCut) {
			t.Errorf("got %v, want %v", err, errPowerCut)
		}
	}
}
