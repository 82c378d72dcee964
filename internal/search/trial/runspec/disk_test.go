package runspec

import (
	"strings"
	"testing"
	"time"

	"rift/harness/history"
)

func TestDiskFlags(t *testing.T) {
	kill, power := []history.PlannedFault{{Kind: "kill"}}, []history.PlannedFault{{Kind: "kill"}, {Kind: "power"}}
	for _, c := range []struct {
		disk  string
		after time.Duration
		plan  []history.PlannedFault
		want  string // the disk, and when it is durable
		wrong string // what the error says
	}{
		{"", 0, kill, " 0s", ""},
		{"auto", 0, kill, " 0s", ""},
		{"auto", 0, power, "ext4 0s", ""},
		{"host", 0, kill, " 0s", ""},
		{"strict", 0, nil, "strict 0s", ""},
		{"strict", 5 * time.Second, power, "strict 5s", ""},
		{"auto", time.Second, power, "ext4 1s", ""},
		{"auto", time.Second, kill, "", "--durable-after 1s needs a lossy disk"},
		{"ext4", -time.Second, power, "", "invalid --durable-after -1s: must be positive, or 0 for never"},
		{"ext5", 0, power, "", `invalid --disk "ext5" (did you mean "ext4"?)`},
	} {
		var test history.Test
		err := Options{Disk: c.disk, DurableAfter: c.after, Fixed: Fixed{DurableAfter: true}}.setDisk(&test, c.plan)
		if (err == nil) != (c.wrong == "") || err != nil && !strings.Contains(err.Error(), c.wrong) {
			t.Errorf("--disk %s --durable-after %s: error %v, want %q", c.disk, c.after, err, c.wrong)
		}
		if got := test.Disk + " " + test.DurableAfter.String(); err == nil && got != c.want {
			t.Errorf("--disk %s --durable-after %s: got %q, want %q", c.disk, c.after, got, c.want)
		}
	}
}

// A soak shortens a storm or a chain after it has picked its settings. The plan may then have lost
// the faults that needed a lossy disk.
func TestAPickedDurableAfterNeedsNoLossyDisk(t *testing.T) {
	var test history.Test
	if err := (Options{DurableAfter: time.Second}).setDisk(&test, []history.PlannedFault{{Kind: "kill"}}); err != nil || test.Disk != "" || test.DurableAfter != 0 {
		t.Errorf("got disk %q, durable after %v: %v", test.Disk, test.DurableAfter, err)
	}
}
