//go:build linux

package docker

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/container"

	"rift/harness/internal/host"
	"rift/harness/need"
)

// compile builds a C program or library.
func compile(t *testing.T, source, to string, args ...string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(to), 0o755))
	cmd := exec.Command(need.Program(t, "gcc"), append([]string{"-x", "c", "-", "-x", "none", "-o", to}, args...)...)
	cmd.Stdin = strings.NewReader(source)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// installed is a program as packages install it: below a folder of its own, with a link to it
// elsewhere. One of its libraries is found only through the program's DT_RPATH.
func installed(t *testing.T) string {
	t.Helper()
	top := t.TempDir()
	lib := filepath.Join(top, "opt", "lib")
	compile(t, `int far(void) { return 7; }`, filepath.Join(lib, "libfar.so"), "-shared", "-fPIC")
	compile(t, `int far(void); int near(void) { return far(); }`, filepath.Join(lib, "libnear.so"), "-shared", "-fPIC", "-L"+lib, "-lfar")
	program := filepath.Join(top, "opt", "bin", "seven")
	compile(t, `#include <stdio.h>
int near(void); int main(void) { return printf("near says %d\n", near()) < 0; }`,
		program, "-L"+lib, "-lnear", "-Wl,--disable-new-dtags,-rpath,$ORIGIN/../lib,-rpath-link,"+lib)
	link := filepath.Join(top, "seven")
	must(t, os.Symlink(program, link))
	return link
}

// TestProgramsBringWhatTheyNeed runs programs in images that hold nothing but them and what was
// found that they need.
func TestProgramsBringWhatTheyNeed(t *testing.T) {
	dir := t.TempDir()
	thread := filepath.Join(dir, "thread")
	compile(t, `#include <pthread.h>
#include <stdio.h>
static void *end(void *x) { pthread_exit(x); }
int main(void) { pthread_t t; pthread_create(&t, 0, end, 0); pthread_join(t, 0); return puts("the thread has ended") < 0; }`, thread, "-pthread")
	script, env := filepath.Join(dir, "script"), filepath.Join(dir, "env")
	for path, text := range map[string]string{script: "#!/bin/sh -e\necho the script has run\n", env: "#!/usr/bin/env sh\necho env has found it\n"} {
		must(t, os.WriteFile(path, []byte(text), 0o755))
	}
	d := newHosts(t, newTag(t), dir)
	defer d.Close(context.Background())
	if _, err := d.Create(t.Context(), []string{"n1", "n2", "n3", "n4"}); err != nil {
		t.Fatal(err)
	}
	programs := map[string]string{"n1": installed(t), "n2": thread, "n3": script, "n4": env}
	launches := make(map[string]host.Launch)
	for node, program := range programs {
		launches[node] = host.Launch{Program: program}
	}
	must(t, d.Prepare(t.Context(), launches))
	for node, want := range map[string]string{"n1": "near says 7", "n2": "the thread has ended", "n3": "the script has run", "n4": "env has found it"} {
		ended, failed := d.engine.ContainerWait(t.Context(), d.nodes[node].container.GetContainerID(), container.WaitConditionNextExit)
		_ = d.Start(t.Context(), node) // an error if it has ended already
		select {
		case <-ended:
		case err := <-failed:
			t.Fatal(err)
		}
		if err := d.Kill(t.Context(), node); err != nil { // which returns when its log is whole
			t.Error(err)
		}
		if log, err := os.ReadFile(host.LogPath(dir, node)); err != nil || !strings.Contains(string(log), want) {
			t.Errorf("%s wrote %q, %v; want %q", programs[node], log, err, want)
		}
	}
}
