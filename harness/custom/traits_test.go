package custom

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/systemfile"
)

func TestDatabasesHaveTimeToMakeTheirFiles(t *testing.T) {
	sql := systemfile.Client{SQL: &systemfile.SQL{Protocol: "mysql"}}
	for _, c := range []struct {
		file systemfile.File
		want time.Duration
	}{
		{systemfile.File{Client: sql}, databaseSetupTime},
		{systemfile.File{Client: sql, SetupTime: time.Second}, time.Second},
		{systemfile.File{}, 0},
	} {
		if got := (&System{file: c.file}).SetupTime(); got != c.want {
			t.Errorf("%+v: got %s, want %s", c.file, got, c.want)
		}
	}
}

func TestNodesMustRestartAfterFaultsThatDamageNoFiles(t *testing.T) {
	kinds := new(System).Restarts(history.Test{})
	for kind, want := range map[string]bool{"kill": true, "clock": true, "memory": true, "disk-error": false, "bit-flip": false} {
		if slices.Contains(kinds, kind) != want {
			t.Errorf("%s: listed is %t, want %t", kind, !want, want)
		}
	}
}

func TestScriptsRunOnThisMachine(t *testing.T) {
	for content, want := range map[string]string{"#!/usr/bin/env python3\n": "local", "\x7fELF": "", "": ""} {
		path := filepath.Join(t.TempDir(), "store")
		if err := os.WriteFile(path, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
		s := System{file: systemfile.File{Roles: []systemfile.Role{{Image: "kv"}, {Program: path}}}}
		if got := s.Cluster(); got != want {
			t.Errorf("%q: got %q, want %q", content, got, want)
		}
	}
}
