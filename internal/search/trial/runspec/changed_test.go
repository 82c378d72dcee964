package runspec

import (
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
	const program = "#!/usr/bin/python3\nimport disk\n"
	write(t, ".", "kv.yaml", "program: ./kv.py\nport: 80\nredis: {}\n")
	write(t, ".", "kv.py", program)
	write(t, ".", "copy.py", program)
	write(t, ".", "other.py", program+"disk.sync()\n")
	write(t, ".", "disk.py", "")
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
	write(t, ".", "disk.py", "import os\n")
	if IsTested(run, "kv.py") || filepath.Base(EditedProgram(run)) != "kv.py" {
		t.Error("a change in an imported file goes unnoticed")
	}
}
