package judge

import (
	"encoding/json"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/trial/runspec"
)

// TestTransactionsAreHeldToWhatWasPromised has a history with write skew, which snapshot isolation
// allows.
func TestTransactionsAreHeldToWhatWasPromised(t *testing.T) {
	w, err := runspec.FindWorkload("list-append")
	if err != nil {
		t.Fatal(err)
	}
	var h history.History
	invoke := func(process int, value string) {
		h = append(h, history.Op{Index: len(h), Process: process, Type: history.Invoke, F: "txn", Value: json.RawMessage(value)})
	}
	ok := func(process int, value string) {
		h = append(h, history.Op{Index: len(h), Process: process, Type: history.OK, F: "txn", Value: json.RawMessage(value)})
	}
	invoke(0, `[["r","x",null],["append","y",1]]`)
	invoke(1, `[["r","y",null],["append","x",1]]`)
	ok(0, `[["r","x",[]],["append","y",1]]`)
	ok(1, `[["r","y",[]],["append","x",1]]`)
	invoke(0, `[["r","x",null],["r","y",null]]`)
	ok(0, `[["r","x",[1]],["r","y",[1]]]`)
	for level, want := range map[string]checker.Verdict{"": checker.Invalid, "serializable": checker.Invalid, "snapshot-isolation": checker.Valid} {
		run := &history.Run{History: h, Test: history.Test{Promises: level}}
		if r := Run(t.Context(), run, w).Results[0]; r.Verdict != want {
			t.Errorf("%q: %s, want %s: %s", level, r.Verdict, want, r.Summary)
		}
		early := Early(AtLevel(w, level))(t.Context(), h)
		if broken := early.Verdict == checker.Invalid; broken != (want == checker.Invalid) {
			t.Errorf("%q: while the run goes on it is %s", level, early.Verdict)
		}
	}
}
