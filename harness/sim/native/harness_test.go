//go:build linux && amd64

package native

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/need"
)

// Tests that need nodes start this program as the harness. It then runs a scenario, which makes
// requests of the supervisor and prints what it sees.

const scenarioFlag = "-scenario"

var scenarios = map[string]func(ctx context.Context, args []string){
	"command": func(ctx context.Context, args []string) { boot(ctx, args[0], "n1")[0].print(ctx, args[1:]...) },
	"program": programScenario,
	"power":   powerScenario,
	"ipc":     ipcScenario,
	"clock":   clockScenario,
	"loss":    lossScenario,
	"create":  createScenario,
	"image":   imageScenario,
	"updates": updatesScenario,
}

// scans is shared by all tests, so that each program is disassembled only once. Tests that run in a
// child process get it from scansVariable.
var scans = os.Getenv(scansVariable)

const scansVariable = "RIFT_TEST_SCANS"

func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == scenarioFlag {
		scenarios[os.Args[2]](context.Background(), os.Args[3:])
		return
	}
	if scans == "" {
		scans = must(os.MkdirTemp("", "rift-scans-"))
		defer os.RemoveAll(scans)
		os.Setenv(scansVariable, scans)
	}
	m.Run()
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// scenario returns a job that runs a scenario on nodes with lossy disks, which see testdata.
func scenario(t *testing.T, name string, args ...string) Job {
	t.Helper()
	need.Program(t, python)
	need.Machine(t, Able(t.Context()))
	self, data := must(os.Executable()), must(filepath.Abs("testdata"))
	return Job{
		Test: history.Test{Nodes: 2, Seed: 1, Disk: "ext4"}, Dir: t.TempDir(), Cache: scans, Binds: []Bind{{From: self, To: self}, {From: data, To: data}},
		Harness: append([]string{self, scenarioFlag, name}, args...), Env: []string{"PATH=/usr/bin:/bin"}, WorkDir: "/",
	}
}

// A testNode is a node whose own program does nothing.
type testNode string

// boot creates and starts nodes that run as a user.
func boot(ctx context.Context, user string, names ...testNode) []testNode {
	for _, name := range names {
		must(createNode.Call(ctx, world, string(name)))
	}
	for _, name := range names {
		must(relaunchNode.call(ctx, string(name), host.Launch{Program: "/bin/sleep", Args: []string{"infinity"}, User: user}))
		must(startNode.call(ctx, string(name), none{}))
	}
	return names
}

// print runs a command on the node, and prints its output and any error.
func (n testNode) print(ctx context.Context, command ...string) {
	printed, err := execOnNode.call(ctx, string(n), execRequest{Command: command})
	if fmt.Print(string(printed)); err != nil {
		fmt.Println(err)
	}
}

// python is like print, for a script.
func (n testNode) python(ctx context.Context, text string) { n.print(ctx, python, "-S", "-c", text) }
