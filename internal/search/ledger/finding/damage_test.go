package finding

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
)

func TestAStoryHasTheFaultThatDamagedTheFileInAnError(t *testing.T) {
	run := &history.Run{Exits: []history.NodeExit{{Node: "n1", Code: 1, Time: time.Minute}}}
	for i, hit := range [][2]string{{"n1", "wal"}, {"n1", "snap-7.db"}, {"n1", "snap-8.db"}, {"n2", "snap-8.db"}, {"n1", "meta"}, {"n2", "wal"}, {"n2", "wal"}} {
		run.Evidence = append(run.Evidence, history.Evidence{
			Fault: i, Kind: "power", Step: history.StepInject, Proven: true, Time: time.Duration(i) * time.Second, Nodes: hit[:1],
			Summary: fmt.Sprint("fault ", i), Calls: []history.FileCall{{Node: hit[0], Call: "write", File: hit[1], Fate: "torn"}},
		})
	}
	for message, want := range map[string]string{
		"bad checksum in /data/snap-8.db": "At 2.000 s, fault 2. The last file calls: write snap-8.db (torn). n1's error names snap-8.db, which this fault damaged.",
		"bad checksum":                    "At 4.000 s, fault 4. The last file calls: write meta (torn).",
	} {
		story := LeadUp(run, checker.Anomaly{Kind: noRestart, Node: "n1", Quote: message}, nil)
		if len(story) != 2 || story[0] != want || !strings.Contains(story[1], "6 more faults") {
			t.Errorf("%s: the story is %q, want it to begin with %q", message, story, want)
		}
	}
}

func TestWhichMessagesNameAFile(t *testing.T) {
	for _, c := range []struct {
		message, file string
		want          bool
	}{
		{"open /data/wal/0007.log: EOF", "wal/#.log", true},
		{"MANIFEST is corrupt.", "MANIFEST", true},
		{"cannot read state.json.", "state.json", true},
		{`cannot parse "log"`, "log", true},
		{"the log is corrupt", "log", false},
		{"cannot read state.json.tmp", "state.json", false},
		{"cannot read old-state.json", "state.json", false},
		{"/data/wal/1.log is short", "wal", false},
		{"it ends . here", ".", false},
	} {
		if got := namesFile(c.message, c.file); got != c.want {
			t.Errorf("namesFile(%q, %q) = %v", c.message, c.file, got)
		}
	}
}
