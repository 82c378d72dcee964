package riftcmd

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/internal/search/trial/runspec"
)

func TestOnlyARunThatBeganHereIsOurOwn(t *testing.T) {
	run := &history.Run{Dir: t.TempDir()}
	plan := filepath.Join(run.Dir, history.PlanFile)
	info, err := os.Stat(run.Dir)
	if err != nil || os.WriteFile(plan, nil, 0o644) != nil {
		t.Fatal(err)
	}
	if run.Test.Started = info.ModTime(); !runspec.MadeHere(run) {
		t.Error("a run that has just begun counts as a copy")
	}
	run.Test.Started = run.Test.Started.Add(-time.Hour)
	for _, path := range []string{plan, run.Dir} { // as tar does
		if err := os.Chtimes(path, run.Test.Started, run.Test.Started); err != nil {
			t.Fatal(err)
		}
	}
	if runspec.MadeHere(run) {
		t.Error("an unpacked run counts as our own")
	}
}

func TestARunFromElsewhereNeedsConsent(t *testing.T) {
	file := filepath.Join(t.TempDir(), "kv.yaml")
	if err := os.WriteFile(file, []byte("program: /bin/sh\nrun: [-c, kv]\nport: 80\nhttp: {read: GET /$KEY}\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	system, err := runspec.FindSystem(file, "")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		spec              runspec.Spec
		cluster, own      string
		user              io.Reader
		listed, permitted bool
	}{
		"without a terminal":  {spec: runspec.Spec{System: system}, cluster: "local", listed: true},
		"no answer":           {spec: runspec.Spec{System: system}, cluster: "docker", user: strings.NewReader("\n"), listed: true},
		"yes":                 {spec: runspec.Spec{System: system}, cluster: "local", user: strings.NewReader("Y\n"), listed: true, permitted: true},
		"simulated":           {spec: runspec.Spec{System: system}, cluster: history.Simulated, listed: true, permitted: true},
		"a saved program":     {spec: runspec.Spec{Program: "/bin/sh"}, cluster: "local", listed: true},
		"the user's program":  {spec: runspec.Spec{Program: "/bin/sh"}, cluster: "local", own: "/bin/sh", permitted: true},
		"only Rift's program": {cluster: "local", permitted: true},
	} {
		var printed strings.Builder
		a := &command.App{Args: []string{"replay", "dir"}, Err: &printed}
		err := a.Consent(t.Context(), &history.Run{Dir: "dir", Test: history.Test{Cluster: c.cluster}}, c.spec, c.own, c.user)
		if (err == nil) != c.permitted || err != nil && !strings.HasSuffix(err.Error(), "replay dir --trust") {
			t.Errorf("%s: %v", name, err)
		}
		if strings.Contains(printed.String(), "the program /bin/sh") != c.listed {
			t.Errorf("%s: it printed %q", name, &printed)
		}
	}
}
