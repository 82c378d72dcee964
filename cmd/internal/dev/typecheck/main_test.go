package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestWhatOnlyOnePlatformHasIsAnError(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", fstest.MapFS{
		"go.mod":         {Data: []byte("module m\n")},
		"m.go":           {Data: []byte("package m\nimport _ \"m/dep\"\n")},
		"dep/dep.go":     {Data: []byte("package dep\nfunc fast()\nfunc F() { linuxOnly() }\n")},
		"dep/f_linux.go": {Data: []byte("package dep\nfunc linuxOnly() {}\n")},
		"dep/f_amd64.s":  {},
	}); err != nil {
		t.Fatal(err)
	}
	for platform, want := range map[string]string{
		"linux/amd64":  "<nil>",
		"darwin/amd64": "undefined: linuxOnly",
		"linux/arm64":  "missing function body",
		"nowhere/none": "unsupported",
	} {
		if got := fmt.Sprint(check(platform, ".")); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", platform, got, want)
		}
	}
}
