package page

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/reports/internal/render"
)

func TestCommandsFitTheRun(t *testing.T) {
	nodes := history.Test{System: "node", Cluster: "local", Command: "rift run --seed 1"}
	simulated, etcd, file := nodes, nodes, nodes
	simulated.Cluster, simulated.Command = history.Simulated, "rift sim --seed 1"
	etcd.System = "etcd"
	file.System, file.SystemFile = "kv", "kv.yaml"
	for _, tc := range []struct {
		what    string
		test    history.Test
		verdict checker.Verdict
		want    string
	}{
		{"invalid", nodes, checker.Invalid, "rift replay ., rift shrink ., rift sim --from ., rift check ., rift run --seed 1"},
		{"valid", nodes, checker.Valid, "rift check ., rift run --seed 1"},
		{"simulated", simulated, checker.Invalid, "rift replay ., rift shrink ., rift replay --branches 8 ., rift check ., rift sim --seed 1"},
		{"simulated and valid", simulated, checker.Valid, "rift replay ., rift check ., rift sim --seed 1"},
		{"of another system", etcd, checker.Invalid, "rift replay ., rift shrink ., rift sim --from ., rift check ., rift run --seed 1"},
		{"of a system from a file", file, checker.Invalid, "rift replay ., rift shrink ., rift sim --from ., rift check ., rift run --seed 1"},
		{
			"of simulated programs",
			history.Test{Command: "rift sim kv.yaml", SystemFile: "kv.yaml", Cluster: history.Simulated, Engine: history.Native},
			checker.Invalid, "rift replay ., rift shrink ., rift replay --branches 8 ., rift replay --stop-at violation ., rift replay --debug ., rift check ., rift sim kv.yaml",
		},
		{"a history of another program", history.Test{}, checker.Invalid, "rift check ."},
	} {
		if got := values(commands(&history.Run{Dir: "d", Test: tc.test}, tc.verdict)); got != tc.want {
			t.Errorf("%s: %s, want %s", tc.what, got, tc.want)
		}
	}
	if got := commands(&history.Run{Test: nodes}, checker.Invalid); len(got) > 0 {
		t.Errorf("without a folder: %v", got)
	}
	if got := values(Commands(&history.Run{Test: nodes}, checker.Invalid, "")); got != "rift run --seed 1" {
		t.Errorf("without a history: %s", got)
	}
}

// TestCommandsHereNameTheRunItself has the folder of a run that is the latest only now.
func TestCommandsHereNameTheRunItself(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.MkdirAll(filepath.Join("my store", "set", "1"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(filepath.Join("set", "1"), filepath.Join("my store", "latest")); err != nil {
		t.Fatal(err)
	}
	run := history.Run{Dir: filepath.Join("my store", "latest"), Test: history.Test{System: "etcd", Cluster: "docker", Command: "rift run --seed 1"}}
	const want = "rift replay 'my store/set/1', rift shrink 'my store/set/1', rift sim --from 'my store/set/1', rift check 'my store/set/1', rift run --seed 1"
	if got := values(commandsHere(&run, checker.Invalid)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func values(list []render.Command) string {
	var lines []string
	for _, c := range list {
		lines = append(lines, c.Value)
	}
	return strings.Join(lines, ", ")
}
