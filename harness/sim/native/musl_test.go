//go:build linux && amd64

package native

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/need"
)

// On Alpine, the C library has a loader's name. Its calls must still take time, and end turns.
func TestThreadsTakeTurnsUnderMusl(t *testing.T) {
	t.Parallel()
	const source = `#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>
int fd, turns; void *volatile last;
void *work(void *self) {
	for (int i = 0; i < 300; i++) { pwrite(fd, "x", 1, 0); if (last != self) turns++, last = self; }
	return 0;
}
int main() {
	pthread_t threads[2];
	fd = open("/tmp/file", O_CREAT | O_WRONLY, 0600);
	for (int i = 0; i < 2; i++) pthread_create(threads + i, 0, work, threads + i);
	for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
	printf("%d turns\n", turns);
}`
	cc, dir := need.Program(t, "musl-gcc"), t.TempDir()
	library := must(os.ReadFile(need.Program(t, "/lib/ld-musl-x86_64.so.1")))
	var printed []string
	for _, name := range []string{"libc.so", "ld-musl-x86_64.so.1"} {
		loader, program := filepath.Join(dir, name), filepath.Join(dir, "turns")
		if err := os.WriteFile(loader, library, 0o755); err != nil {
			t.Fatal(err)
		}
		build := exec.CommandContext(t.Context(), cc, "-o", program, "-Wl,-dynamic-linker,"+loader, "-x", "c", "-")
		build.Stdin = strings.NewReader(source)
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		j := scenario(t, "command", "root", program)
		j.Binds = append(j.Binds, Bind{From: dir, To: dir})
		printed = append(printed, output(t, j))
	}
	if printed[0] != printed[1] || printed[0] == "2 turns\n" || !strings.HasSuffix(printed[0], " turns\n") {
		t.Errorf("under the library's two names, the program printed %q", printed)
	}
}
