package nodelog

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/logline"
)

// TestProofFromLogsHasATime finds when a node wrote what an anomaly quotes.
func TestProofFromLogsHasATime(t *testing.T) {
	lines := []Line{{Node: "n1", At: 1, Text: "up"}, {Node: "n2", At: 2, Text: "panic"}, {Node: "n1", At: 3, Text: "panic"}, {Node: "n1", At: 4, Text: "up"}}
	for _, c := range []struct {
		steps      []string
		near, want time.Duration
	}{{[]string{"panic"}, 0, 3}, {[]string{"up", "panic"}, 0, 1}, {[]string{"up", "panic"}, 5, 4}, {[]string{"other", "panic"}, 0, 3}, {[]string{"other"}, 0, 0}} {
		if got := Quoted(lines, checker.Anomaly{Node: "n1", Steps: c.steps}, c.near); got != c.want {
			t.Errorf("%+v: got the line at %d", c, got)
		}
	}
}

func TestLogsAroundAViolation(t *testing.T) {
	dir := t.TempDir()
	started := time.Date(2026, 11, 21, 2, 0, 0, 0, time.UTC)
	var log strings.Builder
	log.WriteString("a banner without a time\n")
	for i := range 500 {
		log.WriteString("time=" + started.Add(time.Duration(i)*100*time.Millisecond).Format(time.RFC3339Nano) + " msg=line\n")
		if i == 100 {
			log.WriteString("panic: without a time\n")
		}
	}
	if err := os.Mkdir(filepath.Join(dir, "nodes"), 0o755); err != nil {
		t.Fatal(err)
	}
	run := &history.Run{Dir: dir, Test: history.Test{Started: started}}
	for _, f := range [][2]string{{"n1", log.String()}, {"n2", "no times\nat all"}, {"n3", ""}, {"n4", ""}} {
		run.Logs = append(run.Logs, filepath.Join(dir, "nodes", f[0]+".log"))
		if err := os.WriteFile(run.Logs[len(run.Logs)-1], []byte(f[1]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Remove(run.Logs[3]); err != nil {
		t.Fatal(err)
	}
	logs := Link(run, logline.Read(run))
	violation := &Window{From: 10900 * time.Millisecond, To: 11100 * time.Millisecond}
	var got []Excerpt
	for _, l := range logs {
		got = append(got, l.Excerpt(violation))
	}
	if len(got[0].Lines) != 24 || got[0].Lines[0] != "9.900 s  msg=line" || got[0].Lines[2] != "10.000 s  panic: without a time" {
		t.Errorf("around the violation stand %q", got[0].Lines)
	}
	if got[0].File != "./nodes/n1.log" {
		t.Errorf("the link to the whole log is %q", got[0].File)
	}
	if len(got[1].Lines) != 2 || len(got[2].Lines) != 0 {
		t.Errorf("logs without times give %q and %q", got[1].Lines, got[2].Lines)
	}
	if !strings.Contains(got[3].Note, "could not be read") {
		t.Errorf("a log that is not there says %q", got[3].Note)
	}
	if end := logs[0].Excerpt(nil); len(end.Lines) != excerptLines || !strings.Contains(end.Note, "502") {
		t.Errorf("without a violation the log's end has %d lines, %q", len(end.Lines), end.Note)
	}
}

func TestTellingPrefersWarningsAndSkipsRepetitions(t *testing.T) {
	var lines []Line
	for i, text := range []string{"too early", "", "warning: slow disk", "started", "saved 1", "saved 2", "too late"} {
		lines = append(lines, Line{Node: "n1", At: int64(i) * int64(time.Second), Text: text}, Line{Node: "n2", At: int64(i) * int64(time.Second), Text: "error"})
	}
	got := Telling(lines, "n1", Window{From: 3 * time.Second, To: 5 * time.Second}, 2)
	if want := []string{"2.000 s  warning: slow disk", "5.000 s  saved 2"}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
