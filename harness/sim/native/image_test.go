package native

import (
	"archive/tar"
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestExtractStaysInItsDirectory(t *testing.T) {
	outside := t.TempDir()
	for name, c := range map[string]struct {
		entries []tar.Header
		fails   bool
	}{
		"files and links": {entries: []tar.Header{
			{Name: "bin/", Typeflag: tar.TypeDir},
			{Name: "bin/a"},
			{Name: "bin/b", Typeflag: tar.TypeLink, Linkname: "bin/a"},
			{Name: "lib", Typeflag: tar.TypeSymlink, Linkname: "/usr/lib"},
			{Name: "null", Typeflag: tar.TypeChar},
		}},
		"a parent":       {[]tar.Header{{Name: "../a"}}, true},
		"through a link": {[]tar.Header{{Name: "out", Typeflag: tar.TypeSymlink, Linkname: outside}, {Name: "out/a"}}, true},
	} {
		var archive bytes.Buffer
		w := tar.NewWriter(&archive)
		for _, h := range c.entries {
			if err := w.WriteHeader(&h); err != nil {
				t.Fatal(err)
			}
		}
		dir := filepath.Join(outside, name)
		err := extract(tar.NewReader(&archive), dir)
		_, missing := os.Stat(filepath.Join(dir, "bin/b"))
		if _, stayed := os.Stat(filepath.Join(outside, "a")); (err != nil) != c.fails || (missing != nil) != c.fails || stayed == nil {
			t.Errorf("%s: %v; the link: %v; the file outside: %v", name, err, missing, stayed)
		}
	}
}
