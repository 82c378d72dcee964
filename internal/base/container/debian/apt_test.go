package debian

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/harness/need"
)

// The real apt-get does not list a package that it would not have to download.
func TestClosureHasCachedPackages(t *testing.T) {
	need.Program(t, "apt-get")
	root := t.TempDir()
	var list strings.Builder
	for _, p := range append([]string{"store"}, essential...) {
		fmt.Fprintf(&list, "Package: %s\nVersion: 1\nArchitecture: all\nFilename: %[1]s.deb\nSize: 3\nSHA256: %064d\n\n", p, 0)
	}
	for path, text := range map[string]string{
		"apt.conf":                               fmt.Sprintf("Dir %q;\n", root),
		"etc/apt/sources.list":                   "deb [trusted=yes] http://localhost/ ./\n",
		"var/lib/apt/lists/localhost_._Packages": list.String(),
		"var/cache/apt/archives/store_1_all.deb": "deb",
	} {
		write(t, filepath.Join(root, path), text)
	}
	t.Setenv("APT_CONFIG", filepath.Join(root, "apt.conf"))
	all, err := closure(t.Context(), []string{"store"})
	if err != nil || !slices.Contains(all, archive{"store_1_all.deb", 3}) {
		t.Errorf("got %v, error %v; want store among them", all, err)
	}
}
