package riftcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"rift/cmd/internal/e2e"
)

func TestInitWritesFilesAndSaysWhatIsNext(t *testing.T) {
	dir := t.TempDir()
	args := []string{"init", dir, "--program", "./kv", "--args", "-listen $IP:80", "--client", "python", "--port", "80", "--workflow"}
	code, out, errOut := rift(t, args...)
	if code != e2e.ExitValid || !strings.HasSuffix(out, "--check\n  rift run "+filepath.Join(dir, "kv.yaml")+"\n") {
		t.Fatalf("exit %d, %s%s", code, out, errOut)
	}
	const want = `program: ./kv
# How to start a node. $NAME, $IP, $DATA, $PEERS and $FIRST are expanded.
run: [-listen, "$IP:80"]
port: 80
client: python3 client.py
`
	if got := e2e.Read(t, filepath.Join(dir, "kv.yaml")); !strings.Contains(got, want) {
		t.Errorf("got %s", got)
	}
	if got := e2e.Read(t, filepath.Join(dir, "client.py")); got != e2e.Read(t, filepath.Join(repository, "docs/examples/clients/client.py")) {
		t.Errorf("got %s", got)
	}
	workflow := filepath.Join(dir, ".github", "workflows", "rift.yml")
	checkWorkflow(t, workflow, "")
	if n := checkCommands(t, workflow, strings.ReplaceAll(e2e.Read(t, workflow), " rift soak", " bin/rift soak")); n != 1 {
		t.Errorf("the workflow has %d commands of rift", n)
	}
	if code, _, errOut := rift(t, args...); code != e2e.ExitUsage || !strings.Contains(errOut, "will not overwrite "+filepath.Join(dir, "kv.yaml")) {
		t.Errorf("again: exit %d, %s", code, errOut)
	}
}

func TestInitWritesThePageForAgents(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "RIFT.md")
	code, out, errOut := rift(t, "init", dir, "--agents")
	if files, _ := os.ReadDir(dir); code != e2e.ExitValid || !strings.HasPrefix(out, path) || len(files) != 1 {
		t.Fatalf("exit %d, %s%s; %d files", code, out, errOut, len(files))
	}
	page := e2e.Read(t, path)
	if page != e2e.Read(t, filepath.Join(repository, "docs/guides/agents.md")) {
		t.Errorf("got %s", page)
	}
	if strings.Contains(page, "](") || strings.Contains(page, "docs/") {
		t.Error("the page refers to the manual, which a project does not have")
	}
	if err := os.WriteFile(path, []byte("edited"), 0o644); err != nil {
		t.Fatal(err)
	}
	code, _, errOut = rift(t, "init", dir, "--agents")
	if code != e2e.ExitUsage || !strings.Contains(errOut, "will not overwrite "+path) || e2e.Read(t, path) != "edited" {
		t.Errorf("again: exit %d, %s", code, errOut)
	}
}

func TestInitRefusesWhatItCannotWrite(t *testing.T) {
	for want, args := range map[string][]string{
		"--program and --image cannot be used together":         {"--program", "x", "--image", "y"},
		`invalid --client "phyton" (did you mean`:               {"--program", "x", "--client", "phyton"},
		"cannot tell from the directory what a node should run": {"--client", "http"},
		"--agents and --workflow cannot be used together":       {"--agents", "--workflow"},
		"--debian needs --args":                                 {"--debian", "redis-server"},
		"invalid --port 70000: must be 1 to 65535":              {"--program", "x", "--port", "70000"},
		"invalid DIR nothere: must be an existing directory":    {"nothere"},
	} {
		dir := t.TempDir()
		t.Chdir(dir)
		code, _, errOut := rift(t, append([]string{"init"}, args...)...)
		files, err := os.ReadDir(dir)
		if code != e2e.ExitUsage || !strings.Contains(errOut, want) || err != nil || len(files) > 0 {
			t.Errorf("%q: exit %d, %s; %d files", args, code, errOut, len(files))
		}
	}
}

func TestSchemaIsTheOneOfTheDocs(t *testing.T) {
	code, out, errOut := rift(t, "schema")
	var schema map[string]any
	if code != e2e.ExitValid || yaml.Unmarshal([]byte(out), &schema) != nil || out != e2e.Read(t, filepath.Join(repository, "docs/schema/system.schema.json")) {
		t.Errorf("exit %d, %s%s", code, out, errOut)
	}
}
