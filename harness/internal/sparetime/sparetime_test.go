package sparetime

import (
	"context"
	"testing"
	"time"
)

// TestNoTimeIsSparedWhereNothingCanBeWritten: a machine whose disk takes nothing is no measure of a
// cluster.
func TestNoTimeIsSparedWhereNothingCanBeWritten(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	_, s := Start(ctx, t.TempDir()+"/missing", time.Hour)
	time.AfterFunc(3*Interval, cancel)
	<-ctx.Done()
	if able, _ := s.Result(); able != 0 {
		t.Errorf("it says that the machine had %s to spare", able)
	}
}

// TestSpareTimeEndsTheWait: the context ends when there was as much as asked for.
func TestSpareTimeEndsTheWait(t *testing.T) {
	var s *Watch
	for range 5 { // other tests may keep the machine busy for longer than one watch waits
		var ctx context.Context
		ctx, s = Start(t.Context(), t.TempDir(), Interval)
		<-ctx.Done()
		if ctx.Err() != context.DeadlineExceeded {
			break
		}
	}
	if able, short := s.Result(); able != Interval || short != "" && killedForMemory() == s.killed {
		t.Errorf("%s to spare, want %s; short of %q", able, Interval, short)
	}
}
