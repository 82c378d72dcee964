package hostfiles

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// read returns the record of a run that has read files with some contents, which are their names.
func read(t *testing.T, names ...string) (r Record, dir string) {
	t.Helper()
	dir = t.TempDir()
	s, err := New(Config{Binds: []Bind{{From: dir, To: "/files"}}})
	check(t, err)
	s.Find("/files")
	for _, name := range names {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(name), 0o600))
		_, err := s.Open("/files/" + name)
		check(t, err)
	}
	return s.Record(), dir
}

func public(_, _ string) bool { return false }

func TestTheLargestFilesAreLeftOut(t *testing.T) {
	r, _ := read(t, "a", "bbbbb", "ccc")
	dir := t.TempDir()
	check(t, save(dir, r, public, 8))
	saved, err := Load(dir)
	if check(t, err); !slices.Equal(saved.Unsaved(), []string{"/files/bbbbb"}) {
		t.Errorf("not saved: %q", saved.Unsaved())
	}
}

func TestCopiesHaveNamesThatAnArtifactAllows(t *testing.T) {
	r, _ := read(t, "libc6:amd64 <ü>.list")
	dir := t.TempDir()
	check(t, Save(dir, r, public))
	if names, _ := filepath.Glob(copyPath(dir, "*-libc6_amd64____.list")); len(names) != 1 {
		t.Errorf("found %q", names)
	}
}

func TestRunsShareTheirCopiesUnlessThoseHaveChanged(t *testing.T) {
	r, _ := read(t, "a")
	parent := t.TempDir()
	saveAs := func(name string) (string, os.FileInfo) {
		dir := filepath.Join(parent, name)
		check(t, Save(dir, r, public))
		saved, err := Load(dir)
		check(t, err)
		info, err := os.Stat(copyPath(dir, saved["/files/a"].From))
		check(t, err)
		return copyPath(dir, info.Name()), info
	}
	_, first := saveAs("1")
	path, second := saveAs("2")
	check(t, os.WriteFile(path, []byte("x"), 0o644))
	if _, third := saveAs("3"); !os.SameFile(first, second) || os.SameFile(second, third) {
		t.Errorf("the second is shared: %t, and the third: %t", os.SameFile(first, second), os.SameFile(second, third))
	}
}

func TestEditedFilesAreNoticedAndExportedAsTheyWere(t *testing.T) {
	r, files := read(t, "a", "b")
	r["/link"] = &File{Mode: os.ModeSymlink, Target: "/files/b"}
	dir := t.TempDir()
	check(t, Save(dir, r, public))
	check(t, os.WriteFile(filepath.Join(files, "b"), []byte("x"), 0o600))
	s, err := New(Config{Earlier: Earlier{Dir: dir, Exact: true}, Scratch: t.TempDir()})
	if check(t, err); len(s.saved.Edited()) != 1 || filepath.Base(s.saved.Edited()[0]) != "b" {
		t.Errorf("edited: %q", s.saved.Edited())
	}
	s.Find("/link")
	s.Find("/files")
	_, err = s.Open("/files/b")
	check(t, err)
	check(t, s.Record().Export(filepath.Join(dir, "root")))
	if content, err := os.ReadFile(filepath.Join(dir, "root/link")); string(content) != "b" {
		t.Errorf("exported %q, %v", content, err)
	}
}

func TestADamagedRecordIsAnError(t *testing.T) {
	for _, text := range []string{
		`{"/a": `, `{"/a": null}`, `{"/a": {"size": -1}}`, `{"/a": {"sha256": "00", "from": "../../x"}}`, `{"/a": {"listing": {"dirs": ["b/c"]}}}`,
	} {
		dir := t.TempDir()
		check(t, os.Mkdir(copyPath(dir, ""), 0o755))
		check(t, os.WriteFile(copyPath(dir, recordFile), []byte(text), 0o644))
		if _, err := Load(dir); err == nil || !strings.Contains(err.Error(), recordFile) {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
