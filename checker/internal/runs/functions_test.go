package runs

import (
	"fmt"
	"testing"

	"rift/checker/verdict"
	"rift/harness/history"
)

func TestACreateThatFailsInAnOutageIsNoTry(t *testing.T) {
	op := func(f, input string, outcome history.Type, err string) history.Operation {
		return history.Operation{F: f, Node: "n1", Input: []byte(input), Type: outcome, Error: err}
	}
	cas, mismatch := op("cas", "[1,2]", history.OK, ""), op("cas", "[1,2]", history.Fail, "mismatch")
	create, created := op("cas", "[null,1]", history.Info, "status 500"), op("cas", "[null,1]", history.OK, "")
	timeout := op("cas", "[2,3]", history.Info, "timeout")
	for i, c := range []struct {
		ops  []history.Operation
		want string // the functions that never worked
	}{
		{[]history.Operation{cas, create, cas}, "[function create]"},
		{[]history.Operation{cas, create, mismatch}, "[function create]"},
		{[]history.Operation{cas, create, cas, created}, "[]"},
		{[]history.Operation{cas, create, timeout}, "[]"},
		{[]history.Operation{cas, timeout, create, cas}, "[]"},
		{[]history.Operation{created, timeout, created}, "[function cas]"},
		{[]history.Operation{created, mismatch}, "[]"},
		{[]history.Operation{mismatch, create}, "[function cas]"},
	} {
		if got := fmt.Sprint(functionsOf(len(c.ops), func(i int) history.Operation { return c.ops[i] }).NeverWorked()); got != c.want {
			t.Errorf("case %d: got %s, want %s", i, got, c.want)
		}
	}
}

func TestDeletingAMissingKeyIsNoEvidence(t *testing.T) {
	write, read := history.Operation{F: "write", Key: "a", Type: history.OK}, history.Operation{F: "read", Key: "a", Type: history.OK}
	remove := func(key string, outcome history.Type) history.Operation {
		return history.Operation{F: "delete", Key: key, Type: outcome}
	}
	for i, c := range []struct {
		ops  []history.Operation
		want verdict.Tries
	}{
		{[]history.Operation{write, remove("b", history.OK), remove("a", history.Info), read}, verdict.Tries{Tried: 1}},
		{[]history.Operation{write, remove("b", history.OK), remove("a", history.OK), remove("a", history.OK)}, verdict.Tries{Tried: 1, Worked: 1}},
		{[]history.Operation{write, remove("b", history.OK), remove("a", history.Info), remove("b", history.Info)}, verdict.Tries{}},
		{[]history.Operation{remove("b", history.OK)}, verdict.Tries{Tried: 1, Worked: 1}},
	} {
		all := functionsOf(len(c.ops), func(i int) history.Operation {
			o := c.ops[i]
			o.Index, o.End = 2*i, 2*i+1
			return o
		})
		if got := all[verdict.Feature{Kind: verdict.Function, Name: "delete"}]; got != c.want {
			t.Errorf("case %d: got %+v, want %+v", i, got, c.want)
		}
	}
}
