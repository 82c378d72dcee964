package failures

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness"
	"rift/harness/need"
	"rift/harness/sim/native"
)

// versionedProject returns a project with three builds of a store: old, new, which reads the old
// one's file, and forgetful, which does not. source is the start of its system file.
func versionedProject(t *testing.T, source string) project {
	t.Helper()
	need.Machine(t, native.Able(t.Context()))
	p := project{t: t, dir: t.TempDir()}
	for name, files := range map[string][2]string{"old": {"", "log"}, "new": {"log", "data"}, "forgetful": {"", "data"}} {
		cc := exec.CommandContext(t.Context(), need.Program(t, "cc"), "-static", "-pthread", "-o", filepath.Join(p.dir, name),
			`-DEARLIER="`+files[0]+`"`, `-DLOG="`+files[1]+`"`, "testdata/versions.c")
		if out, err := cc.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		p.write("Dockerfile."+name, "FROM scratch\nCOPY "+name+" /usr/bin/versioned\n")
	}
	p.write("kv.yaml", source+"port: 7000\nnodes: 1\nmax-nodes: 1\n")
	return p
}

const localVersions = "program: ./new\nrun: [$DATA]\nclient: ./new\n"

func TestASoakFindsAnIncompatibleUpgrade(t *testing.T) {
	need.Full(t)
	p := versionedProject(t, localVersions)
	soak := strings.Fields("soak kv.yaml --cluster sim --upgrade-from old --workloads durability --seed 1 --runs 1 --run-time 3s --rate 200")
	if code, out := p.rift(soak...); code == e2e.ExitInvalid || !strings.Contains(out, "run 1    valid") || !strings.Contains(out, "upgrade") {
		t.Fatalf("a compatible build: exit %d\n%s", code, out)
	}
	e2e.InOrder(t, e2e.ExpectUntil(t, p.dir, e2e.ExitInvalid, "run 1    invalid", append(soak, "--bin", "./forgetful", "--name", "bad")...), "Findings")
	p.expect(e2e.ExitValid, "upgraded n1", "report", "store/bad")
}

func TestAnUpgradeReplaysWithoutItsPrograms(t *testing.T) {
	need.Full(t)
	p := versionedProject(t, localVersions)
	p.write("plan", "at 500ms upgrade all to=./forgetful then=stay for 500ms\n")
	p.expect(e2e.ExitInvalid, "", strings.Fields("sim kv.yaml --bin ./old --plan plan -w durability --time 2s --seed 1")...)
	if err := os.Remove(filepath.Join(p.dir, "forgetful")); err != nil {
		t.Fatal(err)
	}
	if out := p.expect(e2e.ExitInvalid, "", "replay", "store/latest"); strings.Contains(out, "differ") {
		t.Errorf("the replay is not exact:\n%s", out)
	}
}

func TestVersionsThatCannotBeUsedAreErrors(t *testing.T) {
	need.Full(t)
	p := versionedProject(t, localVersions)
	p.write("plan", "at 1s kill one for 1s\n")
	for flags, mention := range map[string]string{
		"--upgrade-from store:1":                 "must be the path of one",
		"--upgrade-from old --upgrade forgetful": "cannot be used together",
		"--upgrade-from old --plan plan":         "needs an upgrade in the plan",
	} {
		p.expect(e2e.ExitUsage, mention, strings.Fields("sim kv.yaml "+flags)...)
	}
}

func TestASimulatedNodeIsWiped(t *testing.T) {
	need.Full(t)
	p := versionedProject(t, localVersions)
	p.write("kv.yaml", localVersions+"port: 7000\n")
	p.write("plan", "at 500ms wipe n1 for 100ms\n")
	p.expect(e2e.ExitInvalid, "", strings.Fields("sim kv.yaml --nodes 3 -c 1 --plan plan -w durability --time 2s --seed 1")...)
	ran, err := os.ReadFile(filepath.Join(p.dir, "store/latest/ran.txt"))
	if want := "took effect: killed n1 and deleted its data"; err != nil || !strings.Contains(string(ran), want) {
		t.Errorf("got %s (%v), want %q", ran, err, want)
	}
}

// The client's program is only in the image.
func TestImagesAreUpgradedAndHaveTheClient(t *testing.T) {
	need.Full(t)
	engine, err := harness.DockerEngine(t.Context())
	need.Machine(t, err)
	engine.Close()
	const inImage = "\nrun: [/usr/bin/versioned, $DATA]\nclient: versioned\nclient-in-image: true\n"
	p := versionedProject(t, "dockerfile: Dockerfile.new"+inImage)
	const test = " kv.yaml --upgrade-from Dockerfile.old -w durability --rate 200 --time 3s --seed 1"
	p.expect(e2e.ExitValid, "", strings.Fields("sim"+test)...)
	p.expect(e2e.ExitValid, "", strings.Fields("run --cluster docker"+test)...)
	p.write("kv.yaml", "dockerfile: Dockerfile.forgetful"+inImage+"port: 7000\nnodes: 1\n")
	p.expect(e2e.ExitInvalid, "upgraded n1, which now runs sha256:", strings.Fields("sim"+test)...)
}
