//go:build linux && amd64

package native

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/internal/host"
	"rift/harness/need"
)

// The tests in this file show that a simulated machine does not depend on this one.

func TestEveryKernelAndProcessorLooksTheSame(t *testing.T) {
	need.Full(t)
	t.Parallel()
	need.Program(t, "cc")
	const (
		start = "vector 33 51 16 6 17 3 4 5 7 8 9 11 12 13 14 23 25 26 31 15\nthe same in /proc: 1; from prctl: EINVAL\n" +
			"signal stack 4096, more features 0\nlater features 0, later registers 0, state 11008\nsignal 10 at 62016\nmappings 768 384 768\n"
		end = "limits 32768 8388608\ngetxattrat ENOSYS, guard pages EINVAL\n"
	)
	for flag, layout := range map[string]string{"-pie": "", "-static-pie": "end 7ffff7fff000, gap 0, heap 555555\n"} {
		t.Run(flag, func(t *testing.T) {
			t.Parallel()
			j, program := script(t, 1, ""), compile(t, "testdata/machine.c", flag, t.TempDir())
			j.Harness, j.Binds = append([]string{program}, strings.Fields(layout)...), []Bind{{From: program, To: program}}
			expect(t, j, start+layout+end)
		})
	}
}

// The code has what Java's has: PUSHF and POPF, a fault that its handler skips, and CPUID.
func TestGeneratedCodeSeesTheSimulatedProcessor(t *testing.T) {
	t.Parallel()
	need.Program(t, "cc")
	const source = `#define _GNU_SOURCE
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
void skip(int sig, siginfo_t *info, void *context) {
	printf("fault at %ld\n", (long)info->si_addr);
	((ucontext_t *)context)->uc_mcontext.gregs[REG_RIP] += 7;
}
int main() {
	// pushf; popf; mov eax, [8]; push rbx; mov eax, 1; cpuid; pop rbx; ret
	const char code[] = "\x9c\x9d\x8b\x04\x25\x08\0\0\0\x53\xb8\x01\0\0\0\x0f\xa2\x5b\xc3";
	char *page = mmap(0, 4096, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	sigaction(SIGSEGV, &(struct sigaction){.sa_sigaction = skip, .sa_flags = SA_SIGINFO}, 0);
	printf("%x\n", ((int (*)(void))memcpy(page, code, sizeof code))());
	for (int i = 0; i < 1000; i++) page[100] = 0xc3, ((void (*)(void))page + 100)();
	puts("done");
}`
	j, dir := script(t, 1, ""), tree(t, map[string]string{"main.c": source})
	j.Harness, j.Binds = []string{compile(t, dir+"/main.c", "-O1", dir)}, []Bind{{From: dir, To: dir}}
	expect(t, j, "fault at 8\n306c3\ndone\n")
}

func imageScenario(ctx context.Context, _ []string) {
	must(createNode.Call(ctx, world, "n1"))
	must(relaunchNode.call(ctx, "n1", host.Launch{Image: "test", Program: "image:/program"}))
	must(startNode.call(ctx, "n1", none{}))
	testNode("n1").print(ctx, "/program", "replace")
}

// Before Linux 6.6, the first attempt fails, and the second one copies the image.
func TestANodeReplacesADirectoryOfItsImage(t *testing.T) {
	need.Full(t)
	t.Parallel()
	need.Program(t, "cc")
	image := tree(t, map[string]string{"old/file": "", "link": "->main.c", "main.c": `#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
int main(int argc, char **argv) {
	if (argc == 1) pause();
	puts(access("/link", R_OK) || unlink("/old/file") || rmdir("/old") || mkdir("/old", 0755) || !access("/old/file", F_OK) ? "failed" : "replaced");
}`})
	compile(t, image+"/main.c", "-static", image)
	j := scenario(t, "image")
	j.Images = map[string]Image{"test": {Dir: image}}
	expect(t, j, "replaced\n")
	var printed strings.Builder
	if _, err := (attempt{Job: j, CopyImages: true}).run(t.Context(), nil, &printed); err != nil || printed.String() != "replaced\n" {
		t.Errorf("with a copy: %v\n%s", err, &printed)
	}
}

// compile builds a program in a directory, and returns its path.
func compile(t *testing.T, source, flag, dir string) string {
	t.Helper()
	program := filepath.Join(dir, "program")
	if printed, err := exec.CommandContext(t.Context(), "cc", "-w", "-fPIE", flag, "-o", program, source).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, printed)
	}
	return program
}

// tree creates files in a new directory. A content that begins with "->" is the target of a link.
func tree(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		path := filepath.Join(dir, name)
		err := os.MkdirAll(filepath.Dir(path), 0o755)
		if target, ok := strings.CutPrefix(content, "->"); ok && err == nil {
			err = os.Symlink(target, path)
		} else if err == nil {
			err = os.WriteFile(path, []byte(content), 0o755)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestTheSettingsOfThisMachineAreReplaced(t *testing.T) {
	t.Parallel()
	j := script(t, 1, `
import os
print(open("/etc/resolv.conf").read(), open("/etc/hostname").read(), os.path.lexists("/etc/localtime"), open("/etc/other").read())
`)
	j.Binds = []Bind{{To: "/etc", From: tree(t, map[string]string{
		"resolv.conf": "->../run/systemd/resolve/stub-resolv.conf", "localtime": "->/usr/share/zoneinfo/Asia/Tokyo", "other": "kept",
	})}}
	expect(t, j, "nameserver 127.0.0.11\n rift\n False kept\n")
}

func TestMoreLibrariesMoveNoOthers(t *testing.T) {
	t.Parallel()
	const cache = "/etc/ld.so.cache"
	content, err := os.ReadFile(cache)
	need.Machine(t, err)
	j := script(t, 1, `print(open("/proc/self/maps").read(), id(object()))`)
	before := output(t, j)
	j.Binds = []Bind{{From: filepath.Join(tree(t, map[string]string{"cache": string(content) + strings.Repeat("\x00", 64<<10)}), "cache"), To: cache}}
	if expect(t, j, before); strings.Contains(before, "[vdso]") || !strings.Contains(before, "[stack]") {
		t.Errorf("the mappings are\n%s", before)
	}
}

func TestDirectoriesAreListedInOneOrder(t *testing.T) {
	t.Parallel()
	j := script(t, 1, `
import os
for order in 1, -1:
    os.mkdir(dir := f"/tmp/{order}")
    for name in ["a", "b", "c", "d", "10", "9"][::order]: open(f"{dir}/{name}", "w").close()
    print(*os.listdir(dir))
print(*os.listdir("/rift/files"), all(e.inode() == os.stat(e.path).st_ino for e in os.scandir("/rift/files")))
for i in range(600): open(f"/tmp/1/{i:0100}", "w").close() # more than one call returns
print(sum(os.remove(e) is None for e in os.scandir("/tmp/1")), os.listdir("/tmp/1"))
`)
	j.Binds = []Bind{{From: tree(t, map[string]string{"a": "", "b": "", "c/x": "", "d": "", "10": "", "9": ""}), To: "/rift/files"}}
	expect(t, j, strings.Repeat("9 10 c d a b\n", 2)+"9 10 c d a b True\n606 []\n")
}

// The program reaches its files in every way that the kernel offers. Then they change.
func TestSavedFilesReplaceThoseOfThisMachine(t *testing.T) {
	t.Parallel()
	j := script(t, 1, `
import os, subprocess
os.chdir("/rift/files")
sub = os.open("sub", os.O_RDONLY)
print(open("link").read(), os.read(os.open("relative", 0, dir_fd=sub), 9), open(f"/proc/self/fd/{sub}/indirect").read())
print(os.stat("unread"), os.access("checked", os.X_OK), os.path.exists("new"), os.listdir("listed"), os.readlink("dangling"))
print(subprocess.check_output("./script"), open("secret").read())
`)
	dir := tree(t, map[string]string{
		"link": "->sub/../target", "target": "1", "sub/relative": "2", "sub/indirect": "3", "unread": "4", "checked": "", "listed/5": "",
		"dangling": "->6", "script": "#! /rift/files/interpreter\n", "interpreter": "#!/bin/sh\necho 7", "secret": "8",
	})
	j.Binds = []Bind{{From: dir, To: "/rift/files"}}
	future := time.Unix(4e9, 0) // as for a machine whose clock is behind
	if err := os.Chtimes(dir+"/unread", future, future); err != nil {
		t.Fatal(err)
	}
	var recorded strings.Builder
	out, err := Run(t.Context(), j, nil, &recorded)
	if err != nil || !strings.HasPrefix(recorded.String(), "1 b'2' 3\n") || !strings.Contains(recorded.String(), "st_mtime=4000000000") {
		t.Fatalf("%v\n%s", err, &recorded)
	}
	if err := SaveFiles(j.Dir, out.Files, func(path, _ string) bool { return path == "/rift/files/secret" }); err != nil {
		t.Fatal(err)
	}
	saved := must(SavedFiles(j.Dir))
	if !slices.Equal(saved.Unsaved(), []string{"/rift/files/secret"}) || saved["/rift/files/unread"].Read {
		t.Errorf("not saved: %q; unread: %+v", saved.Unsaved(), saved["/rift/files/unread"])
	}
	j.Binds[0].From = tree(t, map[string]string{"target": "changed", "new": "", "listed/more": "", "secret": "8"})
	j.Earlier, j.Dir = Earlier{Dir: j.Dir, Exact: true}, t.TempDir()
	expect(t, j, recorded.String())

	j.Earlier.Exact = false
	if got := output(t, j); !strings.HasPrefix(got, "changed b'2' 3\n") || !strings.Contains(got, " True True ") {
		t.Errorf("another build does not get this machine's files first:\n%s", got)
	}

	j.Earlier.Exact = true
	if err := os.WriteFile(filepath.Join(j.Earlier.Dir, "programs", saved["/rift/files/target"].From), []byte("x"), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := Run(t.Context(), j, nil, io.Discard); err == nil || !strings.Contains(err.Error(), "damaged: its copy of /rift/files/target") {
		t.Errorf("with a damaged copy: %v", err)
	}
}

// Containers mount over parts of /proc. The kernel then refuses to mount another.
func TestAContainersProcIsEnough(t *testing.T) {
	t.Parallel()
	const masked = `mount --rbind /proc/sys /proc/sys && mount -o remount,bind,ro /proc/sys && ! unshare -Urpf --mount-proc true && exec "$@"`
	need.KernelAllows(t, "unshare", "-Urm", "sh", "-c", masked, "sh", "true")
	tests := []string{"TestCallsBehaveAsOnLinux/processes", "TestDetoursLeaveNoTrace", "TestProgramsCannotReachThisMachine"}
	out, err := exec.CommandContext(t.Context(), "unshare", "-Urm", "sh", "-c", masked, "sh", must(os.Executable()), "-test.v", "-test.run", strings.Join(tests, "|")).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, name := range tests {
		if !strings.Contains(string(out), "--- PASS: "+name) {
			need.Machine(t, fmt.Errorf("%s did not run:\n%s", name, out))
		}
	}
}
