package runspec

import (
	"os"
	"path/filepath"
	"testing"

	"rift/harness/history"
)

func TestCommonParentOfARelativePath(t *testing.T) {
	if got := commonParent("/a/b", []string{"/a/c", "./d"}); got != "/" {
		t.Errorf("got %s, want /", got)
	}
}

func TestAProgramChangesWithItsImports(t *testing.T) {
	t.Chdir(t.TempDir())
	put := func(name, text string) {
		if err := os.WriteFile(name, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	const program = "#!/usr/bin/python3\nimport disk\n"
	put("kv.yaml", "program: ./kv.py\nport: 80\nredis: {}\n")
	put("kv.py", program)
	put("copy.py", program)
	put("other.py", program+"disk.sync()\n")
	put("disk.py", "")
	run := &history.Run{Dir: t.TempDir()}
	s, err := FindSystem("kv.yaml", "")
	if err == nil {
		err = KeepSystem(run.Dir, s, &run.Test)
	}
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]bool{"./kv.py": true, "copy.py": true, "other.py": false} {
		if IsTested(run, path) != want {
			t.Errorf("IsTested(%s) is not %t", path, want)
		}
	}
	if edited := EditedProgram(run); edited != "" {
		t.Errorf("%s counts as edited", edited)
	}
	put("disk.py", "import os\n")
	if IsTested(run, "kv.py") || filepath.Base(EditedProgram(run)) != "kv.py" {
		t.Error("a change in an imported file goes unnoticed")
	}
}
