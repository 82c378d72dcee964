package host

import (
	"os"
	"path/filepath"
	"testing"
)

func TestANodeWithoutDataStartsInAWayOfItsOwn(t *testing.T) {
	data := t.TempDir()
	n := Node{Name: "n1", Data: "/data"}
	texts := map[string]string{"/data/conf/kv.conf": "x"}
	l := Launch{Program: "later", Texts: texts, First: &Launch{Program: "first", Texts: texts}}
	if now, first := l.Now(n, data, false); !first || now.Program != "first" {
		t.Errorf("without data it is started as %q, first %t", now.Program, first)
	}
	if _, first := l.Now(n, data, true); first {
		t.Error("it is the first again when its data have been wiped")
	}
	if err := (Owner{}).WriteText(data, "conf/kv.conf", "x"); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(filepath.Join(data, "conf", "kv.conf")); string(text) != "x" {
		t.Errorf("its text file has %q, %v", text, err)
	}
	if _, first := l.Now(n, data, false); !first {
		t.Error("its text files are taken for data")
	}
	if err := os.WriteFile(filepath.Join(data, "log"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if now, first := l.Now(n, data, false); first || now.Program != "later" {
		t.Errorf("with data it is started as %q, first %t", now.Program, first)
	}
}

func TestATextIsNotWrittenThroughANodesLink(t *testing.T) {
	data, outside := t.TempDir(), t.TempDir()
	if err := os.Symlink(outside, filepath.Join(data, "conf")); err != nil {
		t.Fatal(err)
	}
	err := Owner{}.WriteText(data, "conf/kv.conf", "x")
	if written, _ := os.ReadDir(outside); err == nil || len(written) > 0 {
		t.Errorf("wrote %v, error %v", written, err)
	}
}
