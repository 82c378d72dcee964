package workloads

import (
	"encoding/json"
	"regexp"
	"slices"
	"testing"

	"rift/harness/gen"
	"rift/harness/history"
)

// builtIn holds the workloads that need no operations, checks or commands from a system file.
var builtIn = slices.DeleteFunc(slices.Clone(All), func(w Workload) bool { return w.Name == operations.Name || w.Name == templates.Name })

func TestOwnOperationsFollowTheirDescription(t *testing.T) {
	p := Params{Seed: 7, Operations: []history.OwnOperation{{Name: "list", Weight: 1}, {Name: "pay", Weight: 3, Arguments: []history.Argument{
		{Name: "id", Kind: history.ArgumentUUID},
		{Name: "n", Kind: history.ArgumentUnique},
		{Name: "user", Kind: history.ArgumentRange, Low: -1, High: 1},
		{Name: "via", Kind: history.ArgumentChoice, Values: []string{`"card"`, "2"}},
	}}}}
	values, payments := make(map[string]map[string]bool), 0
	for _, op := range draw(operations.Main(p), 4000, 4) {
		var arguments map[string]json.RawMessage
		if op.F == "list" && op.Value == nil {
			continue
		} else if err := json.Unmarshal(op.Value, &arguments); err != nil {
			t.Fatal(err)
		}
		if payments++; !regexp.MustCompile(`^"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"$`).Match(arguments["id"]) {
			t.Fatalf("%s is no UUID", arguments["id"])
		}
		for name, v := range arguments {
			if values[name] == nil {
				values[name] = make(map[string]bool)
			}
			values[name][string(v)] = true
		}
	}
	got := []int{len(values["id"]), len(values["n"]), len(values["user"]), len(values["via"])}
	if payments < 2800 || payments > 3200 || !slices.Equal(got, []int{payments, payments, 3, 2}) {
		t.Errorf("%d payments have %v distinct values", payments, got)
	}
}

func TestOnlyARequestThatMayBeRetriedIsSentAgain(t *testing.T) {
	for _, c := range []struct {
		retry    bool
		outcome  history.Type
		min, max int // distinct requests among 600
	}{{false, history.Info, 600, 600}, {true, history.OK, 540, 595}, {true, history.Info, 170, 200}} {
		g := operations.Main(Params{Seed: 7, Operations: []history.OwnOperation{
			{Name: "pay", Weight: 1, Retry: c.retry, Arguments: []history.Argument{{Name: "id", Kind: history.ArgumentUnique}}},
		}})
		distinct := make(map[string]bool)
		for range 600 {
			var s gen.Step
			s, g = g.Next(gen.Context{Workers: 1})
			distinct[string(s.Op.Value)], g = true, g.(ownOperations).Observe(0, c.outcome)
		}
		if n := len(distinct); n < c.min || n > c.max {
			t.Errorf("%+v: %d distinct requests", c, n)
		}
	}
}
