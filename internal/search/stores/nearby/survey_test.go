package nearby

import (
	"testing"
	"time"

	"rift/harness/history"
)

func TestABugDoesNotNeedTheCleanupAfterItsFault(t *testing.T) {
	own := &history.Run{
		Evidence: []history.Evidence{{Kind: kill, Step: history.StepInject, Time: time.Second}},
		Points: history.CrashPoints{
			passed("write draft", 1, 500*time.Millisecond), passed("unlink draft", 1, 500*time.Millisecond),
			passed("truncate draft", 1, 2*time.Second), passed("write received", 1, 2*time.Second),
		},
	}
	s := survey{own: own, calm: history.CrashPoints{passed("write draft", 1, 0)}}
	for text, want := range map[string]bool{"write draft": false, "unlink draft": false, "truncate draft": true, "write received": false} {
		if got := s.cleansUp(step(text)); got != want {
			t.Errorf("%s: got %t, want %t", text, got, want)
		}
	}
}
