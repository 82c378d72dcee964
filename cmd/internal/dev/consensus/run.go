package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"rift/checker/verdict"
	"rift/cmd/internal/dev/soakuntil"
	"rift/cmd/internal/dev/tool"
	"rift/harness/history"
)

const (
	// quietFlags make the run without faults. It has enough requests for a few snapshots.
	quietFlags = "--workload register --nemesis none --holds none --time 3s --rate 40 --concurrency 6 " +
		"--set snapshot-every=20 --set trailing=10 --date 2027-01-01T00:00:00Z --seed 1"
	quietTime = 6 * time.Second // of CPU time, after which that run has failed
)

// These are the exit codes of `rift sim`.
const (
	exitValid   = 0
	exitInvalid = 1
)

// ran is the result of a single run.
type ran struct {
	Exit    int
	Stalled bool // it was stopped at its limit
	Dir     string
}

// sim runs a shell command that begins with "rift sim", for at most some CPU time.
func (b bench) sim(ctx context.Context, command, store string, limit time.Duration) (ran, time.Duration, error) {
	running, stop := context.WithCancel(ctx)
	defer stop()
	cmd := tool.Command(running, "sh", "-c", `exec "$0" `+strings.TrimPrefix(command, "rift ")+` --store "$1"`, b.program, store)
	cmd.WaitDelay = 2 * time.Second
	if err := cmd.Start(); err != nil {
		return ran{}, 0, err
	}
	exited := make(chan struct{})
	go func() {
		cmd.Wait() // the state has the exit code
		close(exited)
	}()
	for cpu := time.Duration(0); ; {
		select {
		case <-time.After(200 * time.Millisecond):
			if cpu = max(cpu, soakuntil.CPU(cmd.Process.Pid)); cpu > limit {
				stop()
			}
		case <-exited:
			dir, _ := filepath.EvalSymlinks(filepath.Join(store, "latest")) // empty if the run did not start
			state := cmd.ProcessState
			return ran{state.ExitCode(), cpu > limit, dir}, max(cpu, state.UserTime()+state.SystemTime()), nil
		}
	}
}

// hasSuspicion reports whether the run in a directory has raised a suspicion. What that assumes is
// true of the servers, although their system files do not declare it.
func hasSuspicion(dir string) bool {
	b, _ := os.ReadFile(filepath.Join(dir, history.ResultsFile)) // a run that did not end has none
	report, err := verdict.ParseReport(b)
	return dir != "" && err == nil && len(report.Suspicions) > 0
}

// quiet is the result of a run without faults.
type quiet struct {
	Passes            bool
	Reached, Infected []string
}

// quietRun makes the run without faults.
func (b bench) quietRun(ctx context.Context, on []string) (quiet, error) {
	return step(ctx, b, []any{quietFlags, on}, func(store string) (quiet, time.Duration, error) {
		r, cpu, err := b.sim(ctx, fmt.Sprintf("rift sim %q %s --set %s", b.server.system, quietFlags, setting(on)), store, quietTime)
		result := quiet{r.Exit == exitValid && !r.Stalled, logged(r.Dir, reachedLine), logged(r.Dir, infectedLine)}
		return result, cpu, errors.Join(err, os.RemoveAll(store))
	})
}

var seedFlag = regexp.MustCompile(`--seed \d+`)

func (b bench) repeat(ctx context.Context, f failure, on []string, offset int) (repeated, error) {
	if !settingFlag.MatchString(f.Command) { // the setting is packed, and a flag overrides it
		f.Command += " --set " + setting(on)
	}
	command := seedFlag.ReplaceAllStringFunc(settingFlag.ReplaceAllString(f.Command, setting(on)), func(flag string) string {
		seed, _ := strconv.Atoi(strings.Fields(flag)[1])
		return fmt.Sprint("--seed ", seed+offset)
	})
	limit := 2*f.CPU + 10*time.Second
	if f.Stalled {
		limit = stallTime * 2 / 3 // so that noise cannot hide the stall
	}
	return step(ctx, b, command, func(store string) (repeated, time.Duration, error) {
		r, cpu, err := b.sim(ctx, command, store, limit)
		fails := r.Stalled == f.Stalled && (f.Stalled || r.Exit == exitInvalid || hasSuspicion(r.Dir))
		if fails && len(on) == 1 && !f.Stalled {
			return repeated{true, r.Dir, cpu}, cpu, err
		}
		return repeated{Fails: fails, CPU: cpu}, cpu, errors.Join(err, os.RemoveAll(store))
	})
}
