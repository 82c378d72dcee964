//go:build linux

package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/internal/search/ledger"
)

// A meter runs commands in a directory, and keeps their first error.
type meter struct {
	dir, rift string
	err       error
}

func (m *meter) command(args ...string) *exec.Cmd {
	c := exec.Command(args[0], args[1:]...)
	c.Dir, c.Env = m.dir, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + m.dir, "PYTEST_DISABLE_PLUGIN_AUTOLOAD=1"}
	return c
}

// timeOf returns the CPU time of a command that has exited, with that of its descendants.
func timeOf(c *exec.Cmd) time.Duration {
	if c.ProcessState == nil {
		return 0
	}
	return c.ProcessState.UserTime() + c.ProcessState.SystemTime()
}

func ownTime() time.Duration {
	var used unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &used) // every Linux has it
	return time.Duration(used.Nano())
}

// median returns the median of several measurements. Their processes get one core, as those of a
// simulation do.
func median(measure func(round int) time.Duration) time.Duration {
	const rounds = 15
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var all, one unix.CPUSet
	if unix.SchedGetaffinity(0, &all) == nil {
		for core := 0; one.Count() == 0; core++ {
			if all.IsSet(core) {
				one.Set(core)
			}
		}
		_ = unix.SchedSetaffinity(0, &one) // it may use that core
		defer unix.SchedSetaffinity(0, &all)
	}
	times := make([]time.Duration, rounds)
	for round := range times {
		times[round] = measure(round)
	}
	slices.Sort(times)
	return times[rounds/2]
}

// native measures a command without Rift.
func (m *meter) native(args ...string) time.Duration {
	return median(func(int) time.Duration {
		c := m.command(args...)
		if out, err := c.CombinedOutput(); err != nil {
			m.err = cmp.Or(m.err, fmt.Errorf("run %s: %w: %s", args[0], err, out))
		}
		return timeOf(c)
	})
}

// soak measures a soak, whose runs must pass.
func (m *meter) soak(args ...string) (time.Duration, *ledger.Soak) {
	results := filepath.Join(m.dir, "results")
	defer os.RemoveAll(results)
	c := m.command(append([]string{m.rift, "soak", "--jobs", "1", "--seed", "1", "--store", results, "--name", "cost"}, args...)...)
	out, failed := c.CombinedOutput() // a short one is unknown
	record, err := ledger.Read(filepath.Join(results, "cost"))
	if err != nil || record.Counts.Valid == 0 || record.Counts.Invalid+record.Counts.Unmade > 0 {
		m.err = cmp.Or(m.err, fmt.Errorf("a soak did not pass (%v): %s", cmp.Or(failed, err), out[max(0, len(out)-1000):]))
		return 0, new(ledger.Soak)
	}
	return timeOf(c), record
}

// eachRun measures each run of a soak after the first.
func (m *meter) eachRun(args []string) time.Duration {
	one := append([]string{"--runs", "1"}, args...)
	m.soak(one...) // it fills Rift's caches
	first, _ := m.soak(one...)
	whole, record := m.soak(append([]string{"--time", budget.String()}, args...)...)
	return (whole - first) / time.Duration(max(1, record.Counts.Valid-1))
}
