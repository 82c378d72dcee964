package replication

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
)

func TestFinalReadsCompareTheReplicas(t *testing.T) {
	for _, c := range []struct {
		write  history.Type
		reads  string // of n1, n2 and so on
		differ bool
	}{
		{history.OK, "[1,2] [2,1] [1,2]", false},
		{history.OK, "[1,2]", false},
		{history.OK, "[1] [1,2] [1,2]", true},
		{history.Info, "[1] [1,2] [1,2]", false},
		{history.Info, "[1] [1,2] [1]", true},
	} {
		run := &history.Run{
			Test: history.Test{Nodes: 3, Guarantees: []history.Guarantee{history.WritesSurvive}}, Phases: []history.Phase{{Name: history.FinalPhase, Start: 2}},
		}
		add := func(node int, f string, ended history.Type, value string) {
			i := len(run.History)
			op := history.Op{Index: i, Time: time.Duration(i), Process: i, Type: history.Invoke, F: f, Key: "s", Node: fmt.Sprint("n", node)}
			end := op
			end.Index, end.Time, end.Type, end.Value = i+1, op.Time+1, ended, json.RawMessage(value)
			run.History = append(run.History, op, end)
		}
		add(1, "add", c.write, "2")
		for i, value := range strings.Fields(c.reads) {
			add(i+1, "list", history.OK, value)
		}
		if got := FinalDifference(run); (got != "") != c.differ {
			t.Errorf("%+v gives %q", c, got)
		}
	}
}
