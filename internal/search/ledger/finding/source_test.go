package finding

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/difference"
)

func TestTheSourceOfACrashIsTheCallThatOpensItsWindow(t *testing.T) {
	in := func(kind, what, function string) history.Activity {
		return history.Activity{Kind: kind, What: what, Frames: []history.Frame{{Function: function, File: "kv", Line: "kv.c:7"}}}
	}
	c := difference.Comparison{
		Differences: []difference.Difference{{Activity: in(history.RanCode, "", "recover")}},
		Calls: []history.Activity{
			in(history.CalledFile, "delete log", "reset_log"), in(history.CalledFile, "write log", "append"), in(history.CalledFile, "write log", "reset_log"),
		},
	}
	dir := t.TempDir()
	if err := c.Save(dir); err != nil {
		t.Fatal(err)
	}
	for call, want := range map[string]string{"unlink": "in reset_log (kv.c:7)", "write": "in recover"} { // two places write
		if got := sourceOf(dir, new(window(call, "log"))); !strings.Contains(got, want) {
			t.Errorf("%s: got %q", call, got)
		}
	}
}

func TestTheClueOfAnExitIsItsLastLine(t *testing.T) {
	const before, after = "serving\nBroken pipe\n", "starting again\n"
	run := &history.Run{
		Logs:  []string{filepath.Join(t.TempDir(), "n1.log")},
		Exits: []history.NodeExit{{Time: time.Second, Node: "n1", Code: 1, Logged: int64(len(before))}},
	}
	if err := os.WriteFile(run.Logs[0], []byte(before+after), 0o644); err != nil {
		t.Fatal(err)
	}
	for summary, want := range map[string]string{"n1 exited.": "The last line that n1 logged before it exited: Broken pipe", "n1 logged Broken pipe.": ""} {
		if got := exitOf(run, checker.Anomaly{Node: "n1", Summary: summary}); got != want {
			t.Errorf("%s: got %q", summary, got)
		}
	}
}
