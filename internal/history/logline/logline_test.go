package logline

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
)

func TestLogLinesStandAtTheirTrueTime(t *testing.T) {
	start := time.Date(2026, 11, 21, 2, 27, 0, 0, time.UTC)
	path := filepath.Join(t.TempDir(), "n1.log")
	text := "no time yet\n2026-11-21T02:27:01Z ok\n2026-11-21T03:27:05Z an hour ahead\n  and its second line\n2026-11-21T02:27:09Z healed\n"
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	clock := func(at, wall time.Duration) history.ClockSample {
		return history.ClockSample{Time: at, Node: "n1", Wall: wall, WallRate: 1, MonotonicRate: 1}
	}
	run := &history.Run{
		Test: history.Test{Started: start}, Logs: []string{path, "missing.log"},
		Clocks: []history.ClockSample{clock(0, 0), clock(4*time.Second, time.Hour), clock(8*time.Second, 0)},
	}
	var got []string
	for _, l := range Read(run)[0].Lines {
		got = append(got, fmt.Sprint(l.Timed, " ", l.At, " ", strings.TrimSpace(TrimTimestamp(l.Text))))
	}
	want := []string{"false 0s no time yet", "true 1s ok", "true 5s an hour ahead", "true 5s and its second line", "true 9s healed"}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	run.Test.Cluster = history.Simulated // its calendar is its own
	if lines := Read(run)[0].Lines; lines[1].At != 0 {
		t.Errorf("the first line of a simulation stands at %d", lines[1].At)
	}
}

func TestTimesInLogs(t *testing.T) {
	want := time.Date(2026, 11, 21, 2, 27, 0, 500_000_000, time.UTC)
	for _, line := range []string{
		"time=2026-11-21T02:27:00.5Z level=INFO", `{"ts":"2026-11-21T03:27:00.500+0100"}`, "2026-11-21 02:27:00,500 [main]", "[2026-11-21T02:27:00.500+00:00]",
	} {
		if at, ok := timeOf(line); !ok || !at.Equal(want) {
			t.Errorf("%s: got %v, %v", line, at, ok)
		}
	}
	if _, ok := timeOf("2026-13-41T02:27:00Z"); ok {
		t.Error("a time that does not exist was read")
	}
}

func TestMarksCountForMoreThanTimestamps(t *testing.T) {
	path := filepath.Join(t.TempDir(), "n1.log")
	const marks = `{"offset":0,"time":1}` + "\n" + `{"offset":7,"time":2}` + "\n" + `{"offset":28,"time":3}` + "\n" + `{"offs`
	err := errors.Join(os.WriteFile(path, []byte("a\r\n\xff\n\n\n2026-11-21T02:27:01Z\nb\nc"), 0o644), os.WriteFile(MarksPath(path), []byte(marks), 0o644))
	if err != nil {
		t.Fatal(err)
	}
	var got []time.Duration
	for _, l := range Read(&history.Run{Logs: []string{path}})[0].Lines {
		got = append(got, l.At)
	}
	if want := []time.Duration{1, 1, 2, 3, 3}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestSelectReadsPastAnyLimit(t *testing.T) {
	path := filepath.Join(t.TempDir(), "n1.log")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	const first, last = "keep 1\nkeep cu", "\nkeep 3\nkeep cut"
	_, err = f.WriteString(first + "keep 2\n")
	_, far := f.WriteAt([]byte(last), MaxBytes) // the hole is one long line
	if err := errors.Join(err, far, f.Close()); err != nil {
		t.Fatal(err)
	}
	run := &history.Run{Views: []history.View{{Node: "n1", Started: true, Logged: int64(len(first))}, {Node: "n2", Started: true, Logged: 3}}}
	processes, err := Select(run, path, func(text string) bool { return strings.HasPrefix(text, "keep") })
	var got []string
	for i, p := range processes {
		for _, line := range p.Lines {
			got = append(got, fmt.Sprint(i, ": ", line.Text))
		}
	}
	if want := []string{"0: keep 1", "1: keep 2", "1: keep 3"}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
