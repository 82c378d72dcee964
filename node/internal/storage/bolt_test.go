//go:build !wasip1

package storage

import (
	"log/slog"
	"testing"

	"github.com/hashicorp/raft"
)

func TestBoltWritesNothingAfterAFailedWrite(t *testing.T) {
	s, err := Open(Options{Dir: t.TempDir(), LogStore: LogStoreBolt, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Logs.StoreLog(&raft.Log{Index: 1, Term: 1}); err != nil {
		t.Fatal(err)
	}
	failure := s.Stable.Set(nil, []byte("bbolt needs a key"))
	if failure == nil {
		t.Fatal("the write did not fail")
	}
	for name, err := range map[string]error{
		"StoreLog":    s.Logs.StoreLog(&raft.Log{Index: 2, Term: 1}),
		"DeleteRange": s.Logs.DeleteRange(1, 1),
		"Set":         s.Stable.Set([]byte("key"), []byte("value")),
		"SetUint64":   s.Stable.SetUint64([]byte("term"), 2),
	} {
		if err == nil {
			t.Errorf("%s succeeded after %v", name, failure)
		}
	}
	if last, err := s.Logs.LastIndex(); last != 1 || err != nil {
		t.Errorf("the log ends at %d: %v", last, err)
	}
}
