package harness

import (
	"context"
	"strings"
	"testing"
	"time"

	"rift/internal/base/bubble"
	"rift/internal/base/sched"
)

// slowAdmin has an admin operation that takes five seconds.
type slowAdmin struct{ System }

func (slowAdmin) Administer(ctx context.Context, _ string, _ Node) error {
	sched.Sleep(ctx, 5*time.Second)
	return ctx.Err()
}

func TestAnAdminOperationEndsWhenItsNodeIsRestarted(t *testing.T) {
	for _, restarted := range []string{"n1", "n2"} {
		bubble.Test(t, func(t *testing.T) {
			c := &Cluster{system: slowAdmin{}, Roster: NewRoster([]Node{{Name: "n1"}, {Name: "n2"}}, nil)}
			time.AfterFunc(time.Second, func() {
				c.mu.Lock()
				defer c.mu.Unlock()
				c.starts = map[string]int{restarted: 1}
			})
			began := time.Now()
			err := c.Administer(t.Context(), "compact", "n1")
			gaveUp := err != nil && strings.Contains(err.Error(), "n1 was restarted") && time.Since(began) < 2*time.Second
			if gaveUp != (restarted == "n1") || !gaveUp && err != nil {
				t.Errorf("with a restart of %s, it returned %v after %s", restarted, err, time.Since(began))
			}
		})
	}
}
