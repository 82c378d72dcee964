//go:build linux && amd64

package native

import (
	"testing"
	"time"
)

func TestARunCrawlsOnlyIfItIsBothExpensiveAndSlow(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		report
		usual time.Duration
		want  bool
	}{
		"it is both":                {report{Work: 30 * s, SetUpWork: s, Time: 5 * s}, s, true},
		"it is only long":           {report{Work: 30 * s, SetUpWork: s, Time: 100 * s}, s, false},
		"all runs are expensive":    {report{Work: 30 * s, SetUpWork: s, Time: 5 * s}, 3 * s, false},
		"each start is expensive":   {report{Work: 30 * s, SetUpWork: 4 * s, Time: 5 * s}, s, false},
		"it is still in its set-up": {report{Work: 30 * s, Time: 5 * s}, s, false},
	} {
		if got := c.crawls(c.usual); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
