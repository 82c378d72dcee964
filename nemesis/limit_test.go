package nemesis

import (
	"strings"
	"testing"
	"time"
)

func TestAnOversizedPlanIsRefused(t *testing.T) {
	if _, err := Expand("at 0s every 1ms kill one for 1ms", 1, 24*time.Hour); err == nil || !strings.Contains(err.Error(), "more than 100000 faults") {
		t.Errorf("got %v", err)
	}
}
