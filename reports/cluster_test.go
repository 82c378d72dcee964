package reports

import (
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
)

func TestReportsJoinWhatKubernetesDidWithFaults(t *testing.T) {
	run := &history.Run{
		Evidence: []history.Evidence{
			{Fault: 4, Kind: "pause", Step: history.StepInject, Time: time.Second, Nodes: []string{"n1"}, Proven: true},
			{Fault: 4, Kind: "pause", Step: history.StepHeal, Time: 9 * time.Second, Proven: true},
		},
		Cluster: []history.ClusterEvent{
			{Time: 5 * time.Second, Node: "n1", Kind: history.EventProbeKill, Summary: "failed liveness probe"},
			{Time: 6 * time.Second, Node: "n2", Kind: history.EventRestart},
			{Time: 10 * time.Second, Node: "n1", Kind: history.EventNewAddress},
		},
	}
	for _, format := range []Format{Text, HTML} {
		var out strings.Builder
		if err := format.Write(&out, run, checker.Report{}); err != nil {
			t.Fatal(err)
		}
		_, table, _ := strings.Cut(out.String(), "What Kubernetes did")
		for _, once := range []string{"pause 4", "probe-kill", "failed liveness probe", "new-address"} {
			if n := strings.Count(table, once); n != 1 {
				t.Errorf("%s has %q %d times", format.Name, once, n)
			}
		}
	}
}
