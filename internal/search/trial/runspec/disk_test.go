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
		args  string // that give the same disk again
		wrong string // what the error says
	}{
		{"", 0, kill, "", ""},
		{"auto", 0, kill, "", ""},
		{"auto", 0, power, "--disk ext4", ""},
		{"host", 0, kill, "", ""},
		{"strict", 0, nil, "--disk strict", ""},
		{"strict", 5 * time.Second, power, "--disk strict --durable-after 5s", ""},
		{"auto", time.Second, power, "--disk ext4 --durable-after 1s", ""},
		{"auto", time.Second, kill, "", "--durable-after 1s needs a lossy disk"},
		{"ext4", -time.Second, power, "", "invalid --durable-after -1s: must be positive, or 0 for never"},
		{"ext5", 0, power, "", `invalid --disk "ext5" (did you mean "ext4"?)`},
	} {
		var test history.Test
		err := Options{Disk: c.disk, DurableAfter: c.after, Fixed: Fixed{DurableAfter: true}}.setDisk(&test, c.plan)
		if (err == nil) != (c.wrong == "") || err != nil && !strings.Contains(err.Error(), c.wrong) {
			t.Errorf("--disk %s --durable-after %s: error %v, want %q", c.disk, c.after, err, c.wrong)
		}
		if got := strings.Join(diskArgs(test), " "); err == nil && got != c.args {
			t.Errorf("--disk %s --durable-after %s: repeated with %q, want %q", c.disk, c.after, got, c.args)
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
