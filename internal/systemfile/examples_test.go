package systemfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/internal/systemfile/builtin"
)

// TestExamples reads the files that the documentation shows.
func TestExamples(t *testing.T) {
	files, err := filepath.Glob("../../docs/examples/systems/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d examples, error %v", len(files), err)
	}
	fakeServers(t)
	for _, path := range files {
		if _, err := Read(path); err != nil {
			t.Error(err)
		}
	}
}

// fakeServers puts programs with the names of the servers in internal/stores into $PATH.
func fakeServers(t *testing.T) {
	t.Helper()
	servers, _ := filepath.Glob("../stores/rift-*")
	dir := t.TempDir()
	for _, server := range servers {
		writeFile(t, filepath.Join(dir, filepath.Base(server)), "")
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

func TestReadySystemsBringTheirFiles(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	if _, err := ReadyWith("bbolt", ""); err == nil || !strings.Contains(err.Error(), "make stores") {
		t.Errorf("without its server: %v", err)
	}
	fakeServers(t)
	t.Chdir(t.TempDir())
	for _, name := range builtin.Names() {
		if f, err := ReadyWith(name, ""); err != nil || f.Name != name || f.Doc == "" || f.Doc != ReadyDoc(name) {
			t.Errorf("%s: got %q, %q, %v", name, f.Name, f.Doc, err)
		}
	}
}

// TestKnownSystemsNeedNoFile reads a file that Rift brings along, until the folder has another one
// of that name.
func TestKnownSystemsNeedNoFile(t *testing.T) {
	t.Chdir(t.TempDir())
	f, err := Read("etcd.yaml")
	if err != nil || f.Name != "etcd" || f.Client.Etcd == nil {
		t.Errorf("%+v, %v", f, err)
	}
	if _, err := Read("./nothing/etcd.yaml"); err == nil {
		t.Error("a file in a folder that does not exist was read")
	}
	writeFile(t, "etcd.yaml", "image: own\nport: 1\nhttp: {read: GET /$KEY}\n")
	if f, err = Read("etcd.yaml"); err != nil || f.Client.Etcd != nil {
		t.Errorf("in place of the folder's own: %+v, %v", f, err)
	}
}
