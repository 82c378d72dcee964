package riftcmd

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rift/cmd/internal/command"
	"rift/cmd/internal/command/root"
	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/internal/search/trial/runspec"
)

// keptFlags lists the flags of `rift run`, each with a non-default value and the other flags that
// it needs. The value is empty for a flag that does not affect the test.
var keptFlags = map[string]struct {
	value string
	with  map[string]string
}{
	"bin":               {value: "program"},
	"bug":               {value: "stale-read,lost-ack"},
	"build":             {}, // these two hold the other options
	"rest":              {},
	"clump":             {value: "50ms", with: map[string]string{"rate": "100"}},
	"cluster":           {}, // a replay has the run's
	"concurrency":       {value: "7"},
	"consistency-model": {value: "serializable", with: map[string]string{"workload": "list-append"}},
	"disk":              {value: "strict"},
	"durable-after":     {value: "3s", with: map[string]string{"disk": "ext4"}},
	"help":              {},
	"hosts":             {}, // a replay must be given them
	"keep-quorum":       {value: "true"},
	"liveness":          {value: "5s"},
	"model-arg":         {value: "fifo=false", with: map[string]string{"workload": "queue"}},
	"pace":              {value: "7s"},
	"name":              {value: "other"},
	"nemesis":           {value: "kill:leader,power"},
	"nodes":             {value: "4"},
	"op-timeout":        {value: "3s"},
	"engine":            {}, // these five need the simulation, whose replays are compared byte for byte
	"schedule":          {},
	"holds":             {},
	"date":              {},
	"known-points":      {},
	"ops":               {value: "ops.jsonl"},
	"plan":              {value: "faults.plan"},
	"rate":              {value: "12.5"},
	"seed":              {value: "42"},
	"namespace":         {}, // a replay is given it, with the context and the image
	"context":           {},
	"image":             {},
	"set":               {value: "consistency=stale"},
	"spares":            {value: "2"},
	"store":             {},
	"swarm":             {value: "true"},
	"system":            {value: "etcd"},
	"time":              {value: "7s"},
	"upgrade":           {value: "program"},
	"upgrade-from":      {value: "program"},
	"workload":          {value: "set"},
}

// TestAReplayHasEachOptionOfItsRun sets each flag of `rift run` in turn, saves the run directory,
// and loads it as a replay would.
func TestAReplayHasEachOptionOfItsRun(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	for name, text := range map[string]string{
		"program": "#!/bin/sh\n", "faults.plan": "at 1s kill one for 1s\n", "ops.jsonl": `{"client":0,"at":"0s","f":"read","key":"r0"}` + "\n",
	} {
		if err := os.WriteFile(name, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	run, _, err := root.New(&command.App{}).Find([]string{"run"})
	if err != nil {
		t.Fatal(err)
	}
	run.Flags().VisitAll(func(f *pflag.Flag) {
		kept, known := keptFlags[f.Name]
		if !known {
			t.Errorf("--%s: say in keptFlags how a replay gets it", f.Name)
		}
		if kept.value == "" {
			return
		}
		usual, _ := askedFor(t, map[string]string{"seed": "1"})
		flags := map[string]string{"seed": "1", f.Name: kept.value}
		maps.Copy(flags, kept.with)
		was, again := askedFor(t, flags)
		if reflect.DeepEqual(was.Test, usual.Test) && was.Program == usual.Program {
			t.Errorf("--%s %s changes nothing in what is written down", f.Name, kept.value)
		}
		if !reflect.DeepEqual(again.Test, was.Test) || !reflect.DeepEqual(again.Plan(), was.Plan()) {
			t.Errorf("--%s %s: the run has\n%+v\nand its replay\n%+v", f.Name, kept.value, was.Test, again.Test)
		}
		if contents(t, was.Program) != contents(t, again.Program) {
			t.Errorf("--%s %s: the run tests %q, and its replay %q", f.Name, kept.value, was.Program, again.Program)
		}
	})
}

// contents returns the contents of a file, or "" if path is empty.
func contents(t *testing.T, path string) string {
	t.Helper()
	if path == "" {
		return ""
	}
	return e2e.Read(t, path)
}

// askedFor returns the spec for the flags, and the spec loaded from its run directory.
func askedFor(t *testing.T, flags map[string]string) (was, again runspec.Spec) {
	t.Helper()
	var o command.TestFlags
	c := &cobra.Command{}
	o.Add(c)
	for name, value := range flags {
		if err := c.Flags().Set(name, value); err != nil {
			t.Fatal(err)
		}
	}
	was, err := o.Spec(c)
	if err != nil {
		t.Fatalf("%v: %v", flags, err)
	}
	dir := t.TempDir()
	if err := runspec.KeepProgram(dir, was.Program, &was.Test); err != nil {
		t.Fatal(err)
	}
	if err := runspec.Write(dir, was.Test, was.Plan()); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, history.HistoryFile), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	_, again, err = runspec.LoadSame(dir, "")
	if err != nil {
		t.Fatalf("%v: %v", flags, err)
	}
	if err := runspec.KeepProgram(t.TempDir(), again.Program, &again.Test); err != nil {
		t.Fatal(err)
	}
	was.Test, again.Test = plain(t, was.Test), plain(t, again.Test)
	return was, again
}

// plain round-trips a test through JSON, so that nil and empty compare equal.
func plain(t *testing.T, test history.Test) (read history.Test) {
	t.Helper()
	b, err := json.Marshal(test)
	if err != nil {
		t.Fatal(err)
	}
	b = bytes.ReplaceAll(b, []byte(`"nemesis":null`), []byte(`"nemesis":[]`))
	if err := json.Unmarshal(b, &read); err != nil {
		t.Fatal(err)
	}
	return read
}
