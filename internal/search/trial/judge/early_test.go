package judge

import (
	"encoding/json"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/trial/runspec"
)

// TestEarly judges the beginning of a history in which a read misses a write, and then also one of
// a workload that only its final reads can judge.
func TestEarly(t *testing.T) {
	register, err := runspec.FindWorkload("register")
	if err != nil {
		t.Fatal(err)
	}
	var h history.History
	add := func(process int, kind history.Type, f, value string) {
		h = append(h, history.Op{Index: len(h), Time: time.Duration(len(h)+1) * time.Millisecond, Process: process, Type: kind, F: f, Key: "r", Value: json.RawMessage(value)})
	}
	add(0, history.Invoke, "write", "1")
	add(0, history.OK, "write", "1")
	check := Early(register)
	if r := check(t.Context(), h); r.Verdict == checker.Invalid {
		t.Errorf("a write alone is %s: %s", r.Verdict, r.Summary)
	}
	add(1, history.Invoke, "read", "")
	add(1, history.OK, "read", "null")
	if r := check(t.Context(), h); r.Verdict != checker.Invalid {
		t.Errorf("a stale read is %s: %s", r.Verdict, r.Summary)
	}
	set, err := runspec.FindWorkload("set")
	if err != nil {
		t.Fatal(err)
	}
	if Early(set) != nil {
		t.Error("a set is judged before its final reads")
	}
}
