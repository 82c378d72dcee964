package promise

import (
	"encoding/json"
	"strings"
	"testing"

	"rift/harness/history"
)

func find(t *testing.T, name string) Promise {
	t.Helper()
	p, err := Find(name)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestSettingsAreChecked(t *testing.T) {
	for _, c := range []struct {
		promise, name, value string
		refused              string
	}{
		{"semaphore", "n", "3", ""},
		{"semaphore", "n", "0", "must be an integer, 1 or more"},
		{"semaphore", "m", "3", `invalid --model-arg "m" for --workload semaphore: must be n`},
		{"mutex", "n", "3", "--workload mutex has no settings"},
		{"multi-register", "x", "1", ""},
		{"multi-register", "x", "one", "must be a JSON value"},
		{"list-append", ConsistencyModel, "serializable", ""},
		{"list-append", ConsistencyModel, "serialisable", `invalid --consistency-model "serialisable" (did you mean "serializable"?)`},
		{"stale-bound", "bound", "1s", ""},
		{"stale-bound", "bound", "-1s", "must be a duration such as 1.5s"},
	} {
		p := find(t, c.promise)
		checkers, err := p.checkersFor(map[string]string{c.name: c.value})
		if c.refused == "" && (err != nil || len(checkers) == 0) {
			t.Errorf("%s, %s=%s: %d checkers, %v", c.promise, c.name, c.value, len(checkers), err)
		}
		if c.refused != "" && (err == nil || !strings.Contains(err.Error(), c.refused)) {
			t.Errorf("%s, %s=%s: %v, want %q", c.promise, c.name, c.value, err, c.refused)
		}
	}
}

// TestMaelstromNames wants each name to be that of a promise, with its own defaults.
func TestMaelstromNames(t *testing.T) {
	for _, m := range foreignNames {
		p, err := Find(m.name)
		if err != nil || p.Name != m.name {
			t.Errorf("%s: %s, %v", m.name, p.Name, err)
		}
	}
	set, err := Find("g-set")
	if err != nil || !ifEventual(set.withDefaults(nil)) {
		t.Errorf("g-set has the defaults %v, %v", set.withDefaults(nil), err)
	}
	if full, err := Find("set-full"); err != nil || ifEventual(full.withDefaults(nil)) {
		t.Errorf("set-full has the defaults %v, %v", full.withDefaults(nil), err)
	}
}

func TestTheFirstReadShowsTheTotalOfABank(t *testing.T) {
	p := find(t, "bank")
	h := history.History{
		{Type: history.OK, F: "transfer", Value: json.RawMessage(`{"from":1,"to":2,"amount":5}`)},
		{Type: history.OK, F: "read", Value: json.RawMessage(`{"a":60,"b":40}`)},
		{Type: history.OK, F: "read", Value: json.RawMessage(`{"a":60,"b":30}`)},
	}
	if got := p.infer(h, nil)[bankTotal]; got != "100" {
		t.Errorf("got %q", got)
	}
	if got := p.infer(h, map[string]string{bankTotal: "90"})[bankTotal]; got != "90" {
		t.Errorf("the total that was given became %q", got)
	}
}

// TestTranslate has operations that look like transactions, and a fault, whose name stays.
func TestTranslate(t *testing.T) {
	p := find(t, "list-append")
	h := p.translate(history.History{
		{Process: 0, Type: history.Invoke, F: "run", Value: json.RawMessage(`[["append",1,2]]`)},
		{Process: 1, Type: history.Invoke, F: "run", Value: json.RawMessage(`7`)},
		{Process: 0, Type: history.Info, F: "run"},
	})
	if h[0].F != transaction || h[1].F != "run" || h[2].F != transaction {
		t.Errorf("got %s, %s, %s", h[0].F, h[1].F, h[2].F)
	}
	h = find(t, "register").translate(history.History{{F: "get"}, {F: "put"}, {F: "cas"}, {Process: -1, F: "get"}})
	if h[0].F != "read" || h[1].F != "write" || h[2].F != "cas" || h[3].F != "get" {
		t.Errorf("got %s, %s, %s, %s", h[0].F, h[1].F, h[2].F, h[3].F)
	}
}
