package starter

import (
	"os/exec"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestTheWorkflowBuildsTheProgramBeforeTheSoak(t *testing.T) {
	for build, p := range map[string]Plan{
		"go build -o kv .":          {Name: "kv", Field: "program", Value: "./kv", Build: "go build -o kv .", Client: "http"},
		"test -e './my kv' || make": {Name: "kv", Field: "program", Value: "./my kv", Client: "http"},
	} {
		var workflow struct {
			Jobs map[string]struct{ Steps []struct{ Run string } }
		}
		if err := yaml.Unmarshal([]byte(p.workflow()), &workflow); err != nil {
			t.Fatal(err)
		}
		script := ""
		for _, step := range workflow.Jobs["rift"].Steps {
			script += step.Run + "\n"
		}
		if printed, err := exec.Command("sh", "-n", "-c", script).CombinedOutput(); err != nil {
			t.Errorf("%v: %s\n%s", err, printed, script)
		}
		if before, _, soaks := strings.Cut(script, "rift soak kv.yaml"); !soaks || !strings.Contains(before, build) {
			t.Errorf("%q must come before the soak:\n%s", build, script)
		}
	}
}
