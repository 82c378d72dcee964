package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/need"
)

// With GOTOOLCHAIN=auto, an older Go downloads the toolchain that go.mod asks for.
func TestToolchainInModuleCacheGetsTheScheduler(t *testing.T) {
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	cache, dir := t.TempDir(), t.TempDir()
	downloaded := filepath.Join(cache, "toolchain")
	if err := os.Symlink(strings.TrimSpace(string(root)), downloaded); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir) // outside of the module, whose dependencies are not in this cache
	t.Setenv("GOMODCACHE", cache)
	t.Setenv("GOROOT", downloaded)
	t.Setenv("GOTOOLCHAIN", "local")
	if _, err := link(t.TempDir(), dir); err != nil { // from a build with another toolchain
		t.Fatal(err)
	}
	var commands strings.Builder
	if err := buildSeeded(&commands, dir, []string{"-a", "-n", "runtime"}); err != nil {
		t.Fatalf("%v: %s", err, &commands)
	}
	if !strings.Contains(commands.String(), "proc.txt") {
		t.Error("the runtime is compiled without the changed scheduler")
	}
}

func TestTheProgramHasNoCommitStamp(t *testing.T) {
	need.Program(t, "git")
	t.Chdir(t.TempDir())
	t.Setenv("GOFLAGS", "-buildvcs=true")
	const module = `git init -q && go mod init m && echo 'package main; func main() {}' >main.go`
	if out, err := exec.Command("sh", "-c", module).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var commands strings.Builder
	if err := buildSeeded(&commands, t.TempDir(), []string{"-n", "."}); err != nil {
		t.Fatalf("%v: %s", err, &commands)
	}
	if out := commands.String(); !strings.Contains(out, "modinfo") || strings.Contains(out, "vcs=git") {
		t.Error("the program's build information is missing, or describes the repository")
	}
}
