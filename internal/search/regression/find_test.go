package regression

import (
	"os"
	"slices"
	"testing"
	"testing/fstest"
)

func TestFindLooksInSubdirectories(t *testing.T) {
	const valid = `{"test":{"system":"kv","workload":"set"}}`
	files := make(fstest.MapFS)
	for name, text := range map[string]string{
		"a.json": valid, "not-a-case.json": "{}", "notes.txt": valid, "a.system/copy.json": valid,
		"disk/b.json": valid, "disk/damaged.json": "{", "disk/settings.json": "{}", "disk/old/c.json": valid,
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	t.Chdir(t.TempDir())
	if err := os.CopyFS("cases", files); err != nil {
		t.Fatal(err)
	}
	want := []string{"cases/a.json", "cases/disk/b.json", "cases/disk/damaged.json", "cases/disk/old/c.json", "cases/not-a-case.json"}
	if got, err := Find("cases"); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
