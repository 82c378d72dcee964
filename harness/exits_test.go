package harness

import (
	"slices"
	"testing"
	"time"

	"rift/harness/history"
)

func TestErrorLine(t *testing.T) {
	for output, want := range map[string]string{
		"": "",
		"# Cannot raise a limit\n# Bad file format\n": "# Bad file format",
		"starting\nbye\n\n":                           "bye",
		"Traceback (most recent call last):\n  File \"kv.py\"\n    raise_error()\nValueError: bad record\n": "ValueError: bad record",
		"panic: short read\n\ngoroutine 1 [running]:\nmain.failOver()\n\tmain.go:12\n":                      "panic: short read",
		"12:00 ERROR cannot open the log\n12:00 INFO shutting down\n":                                       "12:00 ERROR cannot open the log",
	} {
		if got := errorLine(output); got != want {
			t.Errorf("errorLine(%q) = %q, want %q", output, got, want)
		}
	}
	if !alike("12:00:01 pid 17: bad page at 0xc000a1", "12:00:02 pid 180: bad page at 0xc0ff20") || alike("bad page", "no peers") {
		t.Error("lines must be alike exactly if they differ only in numbers")
	}
}

func TestALeaderOfAnotherRole(t *testing.T) {
	for _, c := range []struct {
		named []string // by three nodes that clients talk to
		state string   // of n1
		want  bool
	}{
		{[]string{"n1", "n1", "n2"}, history.Up, true},
		{[]string{"n1", "", ""}, history.Up, true},
		{[]string{"n1", "n2", ""}, history.Up, false},
		{[]string{"n1", "n1", "n1"}, history.Unreachable, false},
	} {
		views := []history.View{{Node: "n1", State: c.state, Internal: true}}
		for _, leader := range c.named {
			views = append(views, history.View{State: "follower", Leader: leader})
		}
		nameLeader(views)
		if got := leaders(views, nil) == "n1"; got != c.want {
			t.Errorf("%+v: n1 leads: %t", c, got)
		}
	}
}

func TestAFailingNodeIsStartedLessOften(t *testing.T) {
	const s = time.Second
	for _, test := range []struct {
		count           int
		last, now, want time.Duration
	}{
		{30, 10 * s, 10 * s, 0}, // it may still be waiting for a lease
		{3, 40 * s, 40 * s, 0},
		{4, 20 * s, 20 * s, 20 * s},
		{5, 45 * s, 45 * s, 15 * s}, // the last try comes when its time is up
		{5, 20 * s, 30 * s, 0},      // it has not exited since
	} {
		w := newExitWatch(nil, history.Test{Nodes: 3, Recovery: history.Duration(time.Minute)})
		w.nodes["n1"] = &exits{count: test.count, last: test.last}
		if got := w.pause(test.now); got != test.want {
			t.Errorf("%+v: got a pause of %s", test, got)
		}
	}
}

func TestANodeThatKeepsExitingIsDownRightAfterAStart(t *testing.T) {
	const now = time.Minute
	c := &Cluster{startedAt: map[string]time.Duration{"looping": now - time.Millisecond, "healed": now - 9*time.Second, "killed": now}}
	w := exitWatch{cluster: c, nodes: map[string]*exits{"looping": {count: 2}, "healed": {count: 2}, "killed": {}}}
	if got := w.restarting(now); !slices.Equal(got, []string{"looping"}) {
		t.Errorf("restarting = %q, want only looping", got)
	}
}
