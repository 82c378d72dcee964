package nodes

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
)

// TestMembersAndLeadersChangeUnderLoad takes the reference node through every membership and
// leadership change. No element may be lost, and the nodes must report their new identities. On a
// busy machine a membership change can take its whole window, so that no operation succeeds during
// it. Leadership changes are instant, so they get long windows.
func TestMembersAndLeadersChangeUnderLoad(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	plan := filepath.Join(t.TempDir(), "members.plan")
	// A change needs a leader. In one lane, the kills wait for the changes, however late those are.
	text := `
lane a at 500ms membership replace for 2s
lane a at 3s membership shrink for 1500ms
lane a at 5s membership promote for 1500ms
lane a at 7s membership wipe for 1s
lane a at 8500ms membership grow for 1s
at 2s transfer any for 6s
lane a at 10s leader-kill leader every=1s down=500ms for 10s
`
	if err := os.WriteFile(plan, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	store := t.TempDir()
	code, out, errOut := e2e.Rift(t, "run", "--workload", "set", "--rate", "100", "--time", "20s", "--seed", "1", "--plan", plan,
		"--spares", "1", "--cluster", "local", "--bin", built.Program(t, "node"), "--store", store)
	e2e.CheckKept(t, code, out, errOut)
	evidence := e2e.Read(t, filepath.Join(store, "latest", history.EvidenceFile))
	if !regexp.MustCompile(`\] to \[[^"]*n[1-5]-2`).MatchString(evidence) {
		t.Errorf("no node got a new identity:\n%s", evidence)
	}
	if views := e2e.Read(t, filepath.Join(store, "latest", history.ViewsFile)); regexp.MustCompile(`n[1-6]-2`).MatchString(views) {
		t.Error("the views name identities instead of nodes")
	}
}
