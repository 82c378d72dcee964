package moment

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/logline"
	"rift/reports/internal/fault"
)

const ms = time.Millisecond

func op(index int, outcome history.Type, from, to time.Duration) history.Operation {
	return history.Operation{Index: index, F: "pay", Node: "n1", Type: outcome, Invoked: from, Completed: to}
}

func TestMarks(t *testing.T) {
	r := Run{
		Run: &history.Run{
			Observations: []history.Observation{{Check: "sum", Start: 130 * ms}, {Check: "sum", Start: 250 * ms}, {Check: "sum", Start: 400 * ms, End: 410 * ms}, {Check: "late", Start: 800 * ms, End: 810 * ms}},
			Exits:        []history.NodeExit{{Node: "n1", Time: 110 * ms, Code: 1}, {Node: "n1", Time: 600 * ms, Code: 139}, {Node: "n1", Time: 700 * ms, Code: 139}},
		},
		Logs: []logline.Log{{Node: "n1", Lines: []logline.Line{
			{At: 505 * ms, Timed: true, Text: "Traceback (most recent call last):"},
			{At: 505 * ms, Timed: true, Text: `  File "/app/app.py", line 52, in pay`},
		}}},
		Ops: []history.Operation{
			op(0, history.OK, 10*ms, 20*ms), op(1, history.Info, 90*ms, 120*ms),
			op(2, history.OK, 190*ms, 205*ms), op(3, history.Fail, 195*ms, 201*ms), op(4, history.Info, 198*ms, 210*ms),
			op(5, history.Info, 495*ms, 510*ms), op(6, history.OK, 520*ms, 530*ms),
		},
	}
	for i, at := range []time.Duration{100 * ms, 200 * ms, 300 * ms, 500 * ms} {
		r.Faults = append(r.Faults, fault.Band{ID: i + 1, Label: fmt.Sprint("kill ", i+1), From: int64(at), State: fault.Proven})
	}
	for name, tc := range map[string]struct {
		anomaly checker.Anomaly
		logged  time.Duration
		want    string
	}{
		"operations":     {checker.Anomaly{Ops: []int{0, 6}}, 0, "530ms #6, 20ms #0, 100ms kill 1, 500ms kill 4"},
		"a failed check": {checker.Anomaly{Observed: 400 * ms}, 0, "210ms #4, 200ms kill 2, 410ms check sum fails"},
		"a stack trace":  {checker.Anomaly{Observed: 800 * ms}, 0, "510ms #5, 500ms kill 4, 120ms #1, 100ms kill 1, 210ms #4, 200ms kill 2, 810ms check late fails"},
		"a crash":        {checker.Anomaly{Node: "n1"}, 0, "600ms n1 exits with SIGSEGV, 500ms kill 4"},
		"a log line":     {checker.Anomaly{Node: "n2"}, 250 * ms, "250ms n2 logs the violation, 200ms kill 2"},
		"no time":        {checker.Anomaly{Node: "n2"}, 0, ""},
	} {
		var got []string
		for _, m := range r.Marks(tc.anomaly, tc.logged) {
			label, _, _ := strings.Cut(m.Label, " pay")
			got = append(got, fmt.Sprint(m.At, " ", label))
		}
		if got := strings.Join(got, ", "); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestFollow(t *testing.T) {
	request := func(id int, from, to string, at time.Duration, serves int) history.Message {
		return history.Message{ID: id, From: from, To: to, Sent: at, Arrived: at, Serves: serves}
	}
	response := func(id, request int, at time.Duration) history.Message {
		return history.Message{ID: id, Request: request, Response: true, Sent: at, Arrived: at}
	}
	r := Run{
		Ops: []history.Operation{
			op(10, history.OK, 0, 9*ms), op(11, history.OK, 0, 7*ms), // both wait for a connection
			op(12, history.OK, 20*ms, 25*ms), op(13, history.OK, 20*ms, 25*ms), // nothing tells these apart
			op(14, history.Info, 30*ms, 40*ms),
		},
		Run: &history.Run{Test: history.Test{Roles: []string{"web", "web", "db"}}, Messages: []history.Message{
			request(1, "clients", "n1", 1*ms, 0), request(2, "clients", "n1", 1*ms, 0),
			request(3, "n1", "n3", 2*ms, 1), response(4, 3, 3*ms),
			request(5, "n1", "n2", 4*ms, 1),                            // to a replica
			request(6, "clients", "n1", 5*ms, 0), response(7, 6, 6*ms), // a poll
			response(8, 1, 7*ms), response(9, 2, 9*ms),
			request(10, "clients", "n1", 20*ms, 0), response(11, 10, 25*ms),
			{ID: 12, From: "clients", To: "n1", Dialed: 30 * ms, Sent: 31 * ms}, // it gets no response
		}},
	}
	if got, want := r.Follow(), (Owners{1: 11, 3: 11, 4: 11, 8: 11, 2: 10, 9: 10, 12: 14}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
