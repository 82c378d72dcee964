package suite

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness/history"
)

// From Go 1.26 on, the garbage collector can prove that a goroutine will never wake. Every test
// links package runtime/pprof, so a file that is added there can ask for that at the exit.

const leakReporter = `package pprof

import (
	"internal/runtime/exithook"
	"runtime"
	"strings"
	"syscall"
	"time"
)

func init() { exithook.Add(exithook.Hook{F: riftReportLeaks, RunOnFailure: true}) }

func riftReportLeaks() {
	const fd = %d
	if runtime.NumGoroutine() == 1 {
		return
	}
	if _, err := syscall.Write(fd, nil); err != nil { // it runs outside the simulation
		return
	}
	time.Sleep(time.Millisecond) // the others may not have blocked yet
	var all strings.Builder
	writeGoroutineLeak(&all, 2)
	for _, stack := range strings.Split(all.String(), "\n\n") {
		if strings.Contains(stack, " (leaked)") {
			syscall.Write(fd, []byte(stack+"\n\n"))
		}
	}
}
`

// leakFlags returns the flags of go test that add that file, which it writes to a directory. It
// returns none if the toolchain or the user's own overlay rules that out.
func leakFlags(ctx context.Context, e history.Exec, dir string) []string {
	query := exec.CommandContext(ctx, e.Path, "env", "GOROOT", "GOMODCACHE", "GOFLAGS")
	query.Dir = e.Dir
	out, _ := query.Output() // go test then reports the error
	values := strings.Split(string(out), "\n")
	if len(values) < 3 || strings.HasPrefix(values[0], values[1]+"/") || // Go refuses overlays there
		slices.ContainsFunc(append(strings.Fields(values[2]), e.Args...), func(arg string) bool { return strings.Contains(arg, "-overlay") }) {
		return nil
	}
	pprof := filepath.Join(values[0], "src", "runtime", "pprof")
	source, _ := os.ReadFile(filepath.Join(pprof, "pprof.go"))
	_, noHooks := os.Stat(filepath.Join(values[0], "src", "internal", "runtime", "exithook"))
	if noHooks != nil || !strings.Contains(string(source), "\nfunc writeGoroutineLeak(w io.Writer, debug int) error {") {
		return nil
	}
	file, overlay := filepath.Join(dir, "leaks.go"), filepath.Join(dir, "overlay.json")
	replace, _ := json.Marshal(map[string]map[string]string{"Replace": {filepath.Join(pprof, "rift_leaks.go"): file}}) // they are strings
	if os.WriteFile(file, fmt.Appendf(nil, leakReporter, history.ReportFD), 0o644) != nil || os.WriteFile(overlay, replace, 0o644) != nil {
		return nil
	}
	return []string{"-overlay=" + overlay}
}
