package simulation

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/search/trial/runspec"
)

func TestAWrittenPlanRunsAsWrittenOrIsNotValid(t *testing.T) {
	need.Full(t)
	t.Parallel()
	const pause = "at 500ms pause n1 for 1s\n"
	for _, c := range []struct {
		plan, quorum string
		code         int
		want         string
	}{
		{pause, "true", e2e.ExitValid, ""},
		{"at 500ms kill n1 for 1s\nat 1s pause all for 100ms", "false", e2e.ExitValid, ""},
		{"at 1s kill all for 1s", "true", e2e.ExitUsage, "line 1: .* --keep-quorum=false"},
		{`at 500ms partition n1,n2 for 1s` + "\nat 1s pause n2,n3 for 100ms", "true", e2e.ExitUnknown, "Line 2 .* keep a quorum"},
		{pause + "at 1s kill n1,n2 for 100ms", "false", e2e.ExitUnknown, "Line 2 .* left out n1"},
		{pause + "lane b at 1s pause n1 for 100ms", "false", e2e.ExitUnknown, "Line 2 .* skipped"},
		{"at 1s every 5s times 3 pause n1 for 1s", "false", e2e.ExitUnknown, "2 faults would start after"},
	} {
		plan := filepath.Join(t.TempDir(), "plan")
		if err := os.WriteFile(plan, []byte(c.plan), 0o600); err != nil {
			t.Fatal(err)
		}
		// If n1 is the leader, operations succeed again only after a failover.
		args := []string{"sim", "--plan", plan, "--keep-quorum=" + c.quorum, "--time", "5s", "--rate", "100", "--seed", "1", "--store", t.TempDir()}
		if code, out, errOut := e2e.Rift(t, args...); code != c.code {
			t.Errorf("%s: exit code %d, want %d\n%s%s", c.plan, code, c.code, out, errOut)
		} else {
			e2e.InOrder(t, out+errOut, c.want)
		}
	}
}

func TestFlagsOverrideTheSystemFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "kv.yaml")
	const text = "program: /bin/true\nsql: {protocol: mysql}\nnodes: 3\nkeep-quorum: true\nop-timeout: 9s\npace: 9s\npromises: serializable\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	specOf := func(flags string) runspec.Spec {
		o, c := new(command.TestFlags), new(cobra.Command)
		o.Add(c)
		unparsed := c.ParseFlags(append(strings.Fields(flags), "--system", file))
		s, err := o.Spec(c)
		if unparsed != nil || err != nil {
			t.Fatal(unparsed, err)
		}
		return s
	}
	if !specOf("").Test.KeepQuorum {
		t.Error("the file's keep-quorum is ignored")
	}
	// Most of these are the flags' own defaults.
	flags := []string{"--keep-quorum=false", "--nodes 5", "--op-timeout 1s", "--pace auto", "--consistency-model read-committed"}
	run := specOf("-w list-append " + strings.Join(flags, " "))
	replay, err := runspec.FromTest(run.Test, "")
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []history.Test{run.Test, replay.Test} {
		if test.KeepQuorum || test.Nodes != 5 || test.OpTimeout.String() != "1s" || test.Pace != history.AutoPace || test.Promises != "read-committed" {
			t.Errorf("%q give %+v", flags, test)
		}
	}
}
