package sparetime

import (
	"context"
	"testing"
	"time"

	"rift/internal/base/bubble"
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

func TestWaitGrowsWithTheLoad(t *testing.T) {
	for _, c := range []struct {
		every         int // the period of probes that succeed
		waited, spare time.Duration
	}{
		{1, time.Second, time.Second},
		{3, 3 * time.Second, time.Second},
		{1e6, time.Second + maxBusy, 0},
	} {
		bubble.Test(t, func(t *testing.T) {
			began, probes := time.Now(), 0
			ctx, w := start(t.Context(), func() bool { probes++; return probes%c.every == 0 }, time.Second)
			<-ctx.Done()
			if spare, _ := w.Result(); spare != c.spare || time.Since(began) != c.waited {
				t.Errorf("%+v: waited %v, with %v to spare", c, time.Since(began), spare)
			}
		})
	}
}
