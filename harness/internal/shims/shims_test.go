package shims

import (
	"os"
	"path/filepath"
	"testing"
)

func TestResolve(t *testing.T) {
	root, project := t.TempDir(), t.TempDir()
	write := func(path, text string) string {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
		return path
	}
	manager := write(root+"/libexec/pyenv", "#!/bin/sh\nversion=$(cat .python-version) && echo $PYENV_ROOT/versions/$version/bin/$2\n")
	script := "#!/bin/sh\nexport PYENV_ROOT=\"" + root + "\"\nexec \"" + manager + "\" exec \"$program\" \"$@\"\n"
	shim := write(root+"/shims/python3", script)
	write(project+"/.python-version", "3.12")

	if got, want := Resolve(shim, project), root+"/versions/3.12/bin/python3"; got != want {
		t.Errorf("the shim resolves to %s, want %s", got, want)
	}
	if got := Resolve(shim, t.TempDir()); got != shim {
		t.Errorf("without a version, the shim resolves to %s, want itself", got)
	}
	other := write(root+"/shims/other", "#!/bin/sh\nexec asdf exec other \"$@\"\n")
	if got := Resolve(other, project); got != other {
		t.Errorf("another manager's shim resolves to %s, want itself", got)
	}
}
