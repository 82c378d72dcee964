//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"rift/cmd/internal/dev/machines/internal/qemu"
)

// trial is a check on an emulated machine.
type trial struct {
	machine emulated
	check   check
}

func (t trial) String() string { return t.machine.Name + "/" + t.check.name }

// trials returns all checks, on each machine that they apply to.
func trials() (all []trial) {
	for _, m := range emulatedMachines {
		for _, c := range checks {
			if c.only == "" || c.only == m.Arch {
				all = append(all, trial{m, c})
			}
		}
	}
	return all
}

// bench runs trials. Its working directory must be the root of the repository.
type bench struct {
	bin      string            // the directory of the programs to test
	arch     string            // of the current trial's machine
	recorded map[string]string // the run directory of each failure, by its name
}

// checkAll runs trials, and prints the table. Their files stay in the directory checks of bin.
func checkAll(ctx context.Context, chosen []trial, bin string) (exit int, err error) {
	b := &bench{recorded: make(map[string]string)}
	if b.bin, err = filepath.Abs(bin); err != nil {
		return 0, err
	}
	const format = "%-24s %-8s %8s\n"
	fmt.Printf(format, "machine/check", "result", "CPU time")
	for _, t := range chosen {
		image, err := t.machine.Image(ctx, os.Stderr)
		if errors.Is(err, exec.ErrNotFound) {
			fmt.Printf(format+"    %v\n", t, untried, "-", err)
			continue
		} else if err != nil {
			return 0, fmt.Errorf("%s: %w", t.machine.Name, err)
		}
		switch cpu, err := b.try(ctx, t, image); {
		case ctx.Err() != nil:
			return 0, ctx.Err()
		case err != nil:
			fmt.Printf(format+"    %v\n", t, failed, cpu.Round(time.Second), err)
			exit = exitBad
		default:
			fmt.Printf(format, t, "passed", cpu.Round(time.Second))
		}
	}
	return exit, nil
}

// trialLimit is how long a trial may take on a busy host.
const trialLimit = time.Hour

// try runs a trial, and returns the CPU time of its emulation.
func (b *bench) try(ctx context.Context, t trial, image *qemu.Image) (cpu time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, trialLimit)
	defer cancel()
	b.arch = t.machine.Arch
	dir, err := b.emptyDir(t.machine.Name, t.check.name)
	if err != nil {
		return 0, err
	}
	if t.check.prepare != nil {
		if err := t.check.prepare(ctx, b, dir); err != nil {
			return 0, err
		}
	}
	if err := giveToUser(dir); err != nil {
		return 0, err
	}
	output, err := os.Create(dir + ".log")
	if err != nil {
		return 0, err
	}
	defer output.Close()
	// The script works on the machine's own disk, as a user would.
	script := fmt.Sprintf("mkdir work && cd work && cp -r /mnt/share/. . || exit 125\n%s\nexit=$?\ncp -rf . /mnt/share\nexit $exit", t.check.script)
	exit, cpu, err := image.Run(ctx, qemu.Job{Script: script, Bin: t.machine.programs(b.bin), Share: dir, Output: output})
	switch {
	case err == nil && exit != t.check.exit:
		err = fmt.Errorf("exit code %d, expected %d", exit, t.check.exit)
	case err == nil && t.check.verify != nil:
		err = t.check.verify(dir)
	}
	if err != nil {
		return cpu, fmt.Errorf("%w; see %s", err, output.Name())
	}
	return cpu, nil
}

// emptyDir returns an empty directory for results.
func (b *bench) emptyDir(group, name string) (string, error) {
	dir := filepath.Join(b.bin, "checks", group, name)
	return dir, errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o755))
}

// giveToUser makes the machine's ordinary user the owner of everything in dir.
func giveToUser(dir string) error {
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, qemu.User, qemu.User))
	})
}

// build runs a command that builds a program for an architecture.
func build(ctx context.Context, arch string, command ...string) error {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOARCH="+arch)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
