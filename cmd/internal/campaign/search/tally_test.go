package search

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/internal/cli/terminal"
)

func TestSearchProgressIsPlainLinesWherePiped(t *testing.T) {
	var out bytes.Buffer
	p, found := NewProgress(&out, 10), NewTally()
	found.Add(Result{Seed: 1, Verdict: checker.Valid})
	p.Show(found) // too soon for a line
	if out.Len() > 0 {
		t.Errorf("at once: %q", out.String())
	}
	p.began, p.last = p.began.Add(-time.Minute), p.last.Add(-terminal.PlainEvery)
	found.Add(Result{Seed: 2, Verdict: checker.Invalid, Broke: []string{"set: lost"}})
	p.Show(found)
	p.End()
	if got, want := out.String(), "2 of 10 seeds (2/min): 1 valid, 1 failed\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestASearchPassesLikeASoak(t *testing.T) {
	valid, unknown, hung := Result{Verdict: checker.Valid}, Result{}, Result{Aborted: true}
	for _, c := range []struct {
		results []Result
		want    checker.Verdict
		says    string
	}{
		{[]Result{valid, unknown}, checker.Valid, "1 valid"},
		{[]Result{valid, unknown, unknown}, checker.Unknown, "1 of 3 seeds passed; at least half must"},
		{[]Result{valid, valid, valid, hung}, checker.Unknown, "1 seed hung"},
		{[]Result{{Verdict: checker.Valid, Faults: map[string]Effect{"kill": {1, 1}, "pause": {1, 0}}}}, checker.Valid, "never took effect: pause\n"},
	} {
		found, out := NewTally(), new(bytes.Buffer)
		for _, r := range c.results {
			found.Add(r)
		}
		if err := found.Write(out); err != nil || found.Verdict() != c.want || !strings.Contains(out.String(), c.says) {
			t.Errorf("%s, want %s and %q; error %v\n%s", found.Verdict(), c.want, c.says, err, out)
		}
	}
}
