package failures

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
	"rift/harness/sim/native"
)

var allFixes = flag.Bool("fixes", false, "test every wrong and right fix of testdata/fixes/store.c")

// A storeBug is a bug of testdata/fixes/store.c, with a test that shows it and attempts to fix it.
type storeBug struct {
	name         string
	plan         string
	flags        string // of rift sim
	wrong, right []string
}

var storeBugs = []storeBug{
	{
		name: "unsynced-journal", plan: "at 300ms power one loss=all for 20ms",
		flags: "-w durability --time 500ms --holds none",
		wrong: []string{"sync-after-response", "sync-in-fours"},
		right: []string{"sync-each", "dsync-journal"},
	},
	{
		name: "unsynced-checkpoint", plan: "at 500ms optional before any nth 10 during serving latest 1s power one loss=all for 20ms",
		flags: "-w durability --time 2s --holds none",
		wrong: []string{"sync-after-rename", "seldom", "sync-most", "ignore-damage"},
		right: []string{"sync-before-rename", "sync-on-write", "sync-before-rename other-names"},
	},
	{
		name: "delete-first", plan: "at 500ms optional after unlink:checkpoint during serving within 2s kill one for 20ms",
		flags: "-w durability --time 3s --holds none",
		wrong: []string{"keep-backup", "other-names", "seldom", "delete-seldom", "keep-backup less-often", "refuse"},
		right: []string{"only-rename", "keep-backup read-backup"},
	},
	{
		name: "unsynced-name", plan: "at 500ms power one loss=all for 20ms",
		flags: "-w durability --time 700ms --disk strict --holds none",
		wrong: []string{"sync-before-create", "sync-with-second"},
		right: []string{"sync-after-create", "sync-with-first"},
	},
	{
		name: "ignored-error",
		plan: "at 100ms optional before write:journal during serving within 1s disk-error one op=call for 1ms\n" +
			"optional then before sync nth 3 during serving latest 1s kill one for 20ms",
		flags: "-w durability --time 3s --holds none",
		wrong: []string{"check-sign", "write-again"},
		right: []string{"check-size", "undo-write"},
	},
	{
		name:  "gap",
		flags: "-w register --time 2s --holds all",
		wrong: []string{"copy-first", "in-helper"},
		right: []string{"keep-lock", "copy-first keep-lock"},
	},
	{
		name: "assumed-write", plan: "at 200ms partition n1 for 100ms",
		flags: "-w durability --time 500ms --nodes 3 --holds none",
		wrong: []string{"wait-longer", "try-again"},
		right: []string{"report-timeout", "try-for-ever"},
	},
}

// A project is a user's directory with the store that has a bug, and a run that shows it.
type project struct {
	t        *testing.T
	bug      string
	dir, run string
}

// newProject builds the store with a bug, and runs the test that shows it.
func newProject(t *testing.T, name string) project {
	t.Helper()
	need.Machine(t, native.Able(t.Context()))
	bug := storeBugs[slices.IndexFunc(storeBugs, func(b storeBug) bool { return b.name == name })]
	p := project{t: t, bug: name, dir: t.TempDir()}
	p.build("kv", "")
	p.write("kv.yaml", "program: ./kv\nrun: [$DATA, $INDEX, $PEERS]\nport: 8080\nnodes: 1\nhttp: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}\n")
	faults := "--nemesis none"
	if bug.plan != "" {
		faults = "--plan plan"
		p.write("plan", bug.plan+"\n")
	}
	p.expect(e2e.ExitInvalid, "", strings.Fields("sim kv.yaml --seed 1 --rate 100 -c 4 "+faults+" "+bug.flags)...)
	p.run = "store/latest"
	return p
}

func (p project) write(name, text string) {
	p.t.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o644); err != nil {
		p.t.Fatal(err)
	}
}

// build builds the store with its bug and some changes.
func (p project) build(program, changes string) {
	p.t.Helper()
	define := fmt.Sprintf("-DCHANGES=%q", p.bug+" "+changes)
	cc := exec.CommandContext(p.t.Context(), need.Program(p.t, "cc"), "-O1", "-pthread", define, "-o", filepath.Join(p.dir, program), "testdata/fixes/store.c")
	if out, err := cc.CombinedOutput(); err != nil {
		p.t.Fatalf("%v\n%s", err, out)
	}
}

// rift runs a command in the project's directory.
func (p project) rift(args ...string) (code int, out string) {
	p.t.Helper()
	return e2e.OutputIn(p.t, p.dir, args...)
}

// expect runs a command, and checks its exit code and a part of its output.
func (p project) expect(want int, mention string, args ...string) string {
	p.t.Helper()
	return e2e.ExpectIn(p.t, p.dir, want, mention, args...)
}

// TestEveryFix shrinks the run of each bug, and tests each attempt to fix it with replay and with
// regress. It takes about 20 minutes of CPU time.
func TestEveryFix(t *testing.T) {
	need.Asked(t, *allFixes, "make fixes")
	for _, bug := range storeBugs {
		t.Run(bug.name, func(t *testing.T) {
			p := newProject(t, bug.name)
			p.expect(e2e.ExitInvalid, "", "shrink", p.run, "--seeds", "1", "--budget", "1h")
			check := func(changes string, args ...string) {
				p.build("new", changes)
				code, out := p.rift(append(args, "--bin", "./new")...)
				t.Logf("%s, %s: exit %d\n%s", changes, args[0], code, out)
				if right := slices.Contains(bug.right, changes); right != (code == e2e.ExitValid) || code > e2e.ExitUnknown {
					t.Errorf("%s, %s: exit %d, but whether the fix is right is %t", changes, args[0], code, right)
				}
			}
			for _, changes := range slices.Concat(bug.wrong, bug.right) {
				check(changes, "replay", p.run)
			}
			p.expect(e2e.ExitValid, "", "adopt", p.run, "--mended", "--bin", "./new")
			for _, changes := range slices.Concat(bug.wrong, bug.right) {
				check(changes, "regress", "regressions")
			}
		})
	}
}
