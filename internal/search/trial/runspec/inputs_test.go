package runspec

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/harness/custom"
	"rift/harness/history"
	"rift/internal/systemfile"
)

// keptRun writes a project whose system file is kv.yaml, and keeps its system in a run.
func keptRun(t *testing.T, files map[string]string) (project, run string) {
	t.Helper()
	project, run = filepath.Join(t.TempDir(), "project"), t.TempDir()
	for name, text := range files {
		write(t, project, name, text)
	}
	s, err := FindSystem(filepath.Join(project, "kv.yaml"), "")
	if err != nil {
		t.Fatal(err)
	}
	if err := KeepSystem(run, s, new(history.Test)); err != nil {
		t.Fatal(err)
	}
	return project, run
}

func reopen(run string) (systemfile.File, error) {
	s, err := FindSystem(filepath.Join(run, history.SystemFile), "")
	if err != nil {
		return systemfile.File{}, err
	}
	return s.(*custom.System).File(), nil
}

// contents returns the files below a directory by their paths in it.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := make(map[string]string)
	if err := fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		b, err := os.ReadFile(filepath.Join(dir, path))
		files[path] = string(b)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return files
}

func move(t *testing.T, project string) (moved string) {
	t.Helper()
	moved = filepath.Join(t.TempDir(), "moved")
	if err := os.Rename(project, moved); err != nil {
		t.Fatal(err)
	}
	return moved
}

func TestARunHasWhatItsClientAndItsImageNeed(t *testing.T) {
	project, run := keptRun(t, map[string]string{
		"kv.yaml":   "dockerfile: image\nport: 80\nclient: /bin/sh client.py\n",
		"client.py": "from lib.wire import send\nopen('limits.json'); open('.env')", "lib/__init__.py": "", "lib/wire.py": "import codec", "codec.py": "",
		"limits.json": "{}", ".env": "A=hush", "lib/other.py": "", "notes.txt": "",
		"image/Dockerfile": "FROM scratch\nCOPY src /", "image/src/main.c": "", "image/README": "",
	})
	if f, err := reopen(run); err != nil || filepath.Dir(f.Path) != project || len(f.Warnings) > 0 {
		t.Errorf("with the project in place, it runs from %s: %q, %v", f.Path, f.Warnings, err)
	}
	move(t, project)
	f, err := reopen(run)
	if err != nil {
		t.Fatal(err)
	}
	home := filepath.Dir(f.Path)
	var got []string
	for name := range contents(t, home) {
		got = append(got, name)
	}
	slices.Sort(got)
	if want := strings.Fields("client.py codec.py image/Dockerfile image/src/main.c lib/__init__.py lib/wire.py limits.json"); !slices.Equal(got, want) {
		t.Errorf("the client's directory has %q, want %q", got, want)
	}
	if !slices.Equal(f.Client.Command, []string{"/bin/sh", filepath.Join(home, "client.py")}) || f.Roles[0].Dockerfile != filepath.Join(home, "image") {
		t.Errorf("client %q, Dockerfile %s", f.Client.Command, f.Roles[0].Dockerfile)
	}
	if len(f.Warnings) != 1 || !strings.HasSuffix(f.Warnings[0], ": .env") {
		t.Errorf("warnings: %q", f.Warnings)
	}
}

func TestAReplayFindsSecretsOrAsksForThem(t *testing.T) {
	project, run := keptRun(t, map[string]string{"kv.yaml": "image: kv\nredis: {password: hush-1}\n"})
	for name, content := range contents(t, run) {
		if strings.Contains(content, "hush") {
			t.Errorf("%s has the password", name)
		}
	}
	check := func(when, want string) {
		t.Helper()
		if f, err := reopen(run); err != nil || f.Client.Redis.Password != want {
			t.Errorf("%s: got %+v, %v", when, f.Client.Redis, err)
		}
	}
	check("with the project in place", "hush-1")
	moved := move(t, project)
	if _, err := reopen(run); err == nil || !strings.Contains(err.Error(), "set RIFT_SECRET_REDIS_PASSWORD") {
		t.Errorf("without the project: %v", err)
	}
	t.Chdir(moved)
	check("in the moved project", "hush-1")
	t.Setenv("RIFT_SECRET_REDIS_PASSWORD", "hush-2")
	check("with the variable", "hush-2")
}

func TestAScriptWithASecretIsNotKept(t *testing.T) {
	project, run := keptRun(t, map[string]string{"kv.yaml": "image: kv\nport: 80\nclient: ./client\n", "client": "#!/bin/sh\nTOKEN=hush-1\n"})
	for name, content := range contents(t, run) {
		if strings.Contains(content, "hush") {
			t.Errorf("%s has the token", name)
		}
	}
	moved := move(t, project)
	if _, err := reopen(run); err == nil || !strings.Contains(err.Error(), "files with secrets and some large files are not saved") {
		t.Errorf("without the script: %v", err)
	}
	t.Chdir(moved)
	if f, err := reopen(run); err != nil || f.Client.Command[0] != filepath.Join(moved, "client") {
		t.Errorf("in the moved project: %q, %v", f.Client.Command, err)
	}
}

func TestAnEarlierRunGetsAWorkingDirectory(t *testing.T) {
	run := t.TempDir()
	write(t, run, history.SystemFile, `{"file": {"Path": "/gone/kv.yaml", "Roles": [{"Image": "kv"}], "Client": {"Command": ["/usr/gone/sh", "-c", ":"]}},
		"programs": [{"path": "/usr/gone/sh", "sha256": "00"}]}`)
	if f, err := reopen(run); err != nil || filepath.Dir(f.Path) != run || f.Client.Command[0] != "sh" {
		t.Errorf("%q runs beside %s, %v", f.Client.Command, f.Path, err)
	}
}
