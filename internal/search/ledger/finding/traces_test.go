package finding

import (
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/logline"
)

func TestTracesOfEachRuntime(t *testing.T) {
	for text, want := range map[string][2]string{
		goPanic: {"store.(*DB).defrag (db.go:41)", "panic: page 7 is free"},
		"Traceback (most recent call last):\n  File \"/app/app.py\", line 5, in pay\n    r.incr()\n" +
			"  File \"/usr/lib/python3/dist-packages/redis/client.py\", line 7, in incr\nOSError: reset\nnext": {"pay (app.py:5)", "OSError: reset"},
		"java.io.IOException: reset\n\tat java.net.Socket.read(Socket.java:3)\n\tat shop.Till.pay(Till.java:8)": {"shop.Till.pay (Till.java:8)", "java.io.IOException: reset"},
		"Error: reset\n    at send (/app/node_modules/pg/a.js:1:2)\n    at pay (/app/till.js:8:1)":              {"pay (till.js:8:1)", "Error: reset"},
		"settings:\n  port: 80\n  name: x": {},
	} {
		var log logline.Log
		for i, line := range strings.FieldsFunc(text, func(r rune) bool { return r == '\n' }) {
			log.Lines = append(log.Lines, logline.Line{Text: line, At: time.Duration(i), Timed: true})
		}
		var got [2]string
		if all := TracesIn(log, 0, history.Never); len(all) > 0 {
			got = [2]string{all[0].Call, all[0].Error}
		}
		if got != want {
			t.Errorf("got %q, want %q, in\n%s", got, want, text)
		}
	}
}

func TestTheStoryOfAFailedCheckHasTheFewChangesWithUnknownOutcomes(t *testing.T) {
	run := &history.Run{}
	add := func(f string, outcome history.Type) {
		at := time.Duration(len(run.History)) * time.Second
		run.History = append(run.History, history.Op{Time: at, Type: history.Invoke, F: f, Value: []byte("28")},
			history.Op{Time: at + time.Second, Type: outcome, F: f, Error: "HTTP 500"})
	}
	story := func(at time.Duration) string {
		return strings.Join(LeadUp(run, checker.Anomaly{Observed: at}, nil), " ")
	}
	add("pay", history.Fail)
	add("read", history.Info)
	for range 3 {
		add("pay", history.Info)
	}
	if got, want := story(6*time.Second), "At 5.000 s, pay 28 ended with an unknown outcome: HTTP 500."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := story(time.Minute); got != "" {
		t.Errorf("among three, the story picks %q", got)
	}
}
