package backup

import (
	"strings"
	"testing"
	"time"
)

func TestRestoreRefusesAnImpossibleFirstRevision(t *testing.T) {
	restored := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	backup := uint64(restored.UnixMicro()) + 5
	for _, test := range []struct {
		skip uint64
		now  time.Time
		want string
	}{
		{0, restored, "the clock shows 2027"},
		{0, time.Time{}, "the clock shows 0001"},
		{0, restored.AddDate(100, 0, 0), "the clock shows 2127"},
		{1 << 63, restored.Add(time.Hour), "invalid -skip-revisions"},
	} {
		if _, err := (Restoration{SkipRevisions: test.skip}).skip(backup, test.now); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("got %v, want %q", err, test.want)
		}
	}
	if skip, err := (Restoration{SkipRevisions: 7}).skip(backup, restored); skip != 7 || err != nil {
		t.Errorf("with -skip-revisions 7 and a wrong clock: skipped %d, %v", skip, err)
	}
}
