package simulation

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

// TestStoresWithHabits runs a small store that imitates one quirk of real stores at a time.
func TestStoresWithHabits(t *testing.T) {
	need.Full(t)
	need.Program(t, "/usr/bin/python3")
	e2e.NeedCluster(t)
	program, err := filepath.Abs("testdata/habits.py")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		habit, lines, flags, plan string
		elsewhere, abandons       bool
		code                      int
		says                      []string
	}{
		"a queue cannot be drained": {
			habit: "stuck-queue", flags: "-w queue",
			code: e2e.ExitUnknown, says: []string{"drain of q0", "the queue is stuck"},
		},
		"a queue redelivers": {
			habit: "redelivers", flags: "-w queue",
			code: e2e.ExitInvalid, says: []string{"model: {at-least-once: true}", "> GET /dequeue/q", "< 200 OK"},
		},
		"and its file says so":                         {habit: "redelivers", lines: "model: {at-least-once: true}", flags: "-w queue", code: e2e.ExitValid},
		"a value that was not acknowledged comes back": {flags: "-w queue", abandons: true, code: e2e.ExitValid},
		"or it is lost": {
			habit: "forgets-deliveries", flags: "-w queue", abandons: true,
			code: e2e.ExitInvalid, says: []string{"lost from queue"},
		},
		"only the leader serves": {
			habit: "leader-only", lines: "recovery: 5s", flags: "-w durability -n 3", plan: "at 1s partition n2 for 1s",
			code: e2e.ExitValid,
		},
		"it exits at every start": {
			habit: "breaks", plan: "at 2s power all for 200ms",
			code: e2e.ExitInvalid, says: []string{"n1 cannot restart", "the journal is unreadable"},
		},
		"its data is elsewhere": {
			elsewhere: true, plan: "at 2s power all for 200ms",
			code: e2e.ExitUnknown, says: []string{"has written nothing to its data directory", "/journal", "`volumes:`"},
		},
		"it stops itself when its disk fails": {
			plan: "at 1500ms disk-error n1 op=fsync nth=1 for 1s",
			code: e2e.ExitValid, says: []string{"stopped deliberately under a fault"},
		},
		"it starts more slowly than faults come": {
			habit: "starts-slowly", flags: "--nemesis kill,power,pause --time 12s",
			code: e2e.ExitValid, says: []string{"Every fault kind"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, data := t.TempDir(), "$DATA"
			if c.elsewhere {
				data = dir
			}
			text := fmt.Sprintf("program: %s\nrun: [%s, $NAME, %s]\nport: 8080\nnodes: 1\nfail: [not the leader, stuck]\n%s\nhttp:\n", program, cmp.Or(c.habit, "none"), data, c.lines)
			for _, f := range []string{"read", "dequeue", "drain"} {
				text += fmt.Sprintf("  %s: {get: /%[1]s/$KEY/, value: .value}\n", f)
			}
			text += "  write: GET /write/$KEY/$VALUE\n  enqueue: GET /enqueue/$KEY/$VALUE\n"
			if c.abandons {
				text += "  abandon: {get: /abandon/$KEY/, value: .value}\n"
			}
			write := func(name, text string) string {
				path := filepath.Join(dir, name)
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
				return path
			}
			args := []string{"run", write("kv.yaml", text), "--cluster", "local", "--seed", "1", "--time", "4s", "--rate", "300", "--op-timeout", "10s", "--store", dir}
			if c.plan != "" {
				args = append(args, "--plan", write("faults.plan", c.plan))
			}
			code, out, errOut := e2e.Rift(t, append(args, strings.Fields(c.flags)...)...)
			for _, want := range append(c.says, "") {
				if code != c.code || !strings.Contains(out, want) {
					t.Fatalf("exit %d, want %d and %q\n%s\n%s", code, c.code, want, out, errOut)
				}
			}
			// The run directory has everything that the verdict depends on.
			if again, out, _ := e2e.Rift(t, "check", filepath.Join(dir, "latest")); again != code {
				t.Errorf("checked again: exit %d, want %d\n%s", again, code, out)
			}
		})
	}
}
