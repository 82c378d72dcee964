//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/harness/sim/native"
)

// failure is a violation that is recorded on this machine, and replayed on the emulated ones.
type failure struct {
	name  string
	build string // a shell command that writes the store's program to $1; empty: a ready system
	file  string // the system file for that program
	flags string // of rift sim
	race  bool   // the violation must need a held thread
}

// httpStore is the common part of the stores' system files.
const httpStore = `program: ./kv
port: 8080
nodes: 1
http:
  read: GET /$KEY
  write: {put: /$KEY, body: $VALUE}
`

var (
	goRace = failure{
		name:  "go",
		build: `go build -o "$1" cmd/internal/e2e/simulation/testdata/races/store.go`,
		file:  httpStore + "  cas: {post: /$KEY, body: $OLD $NEW}\nrun: [gap]\n",
		flags: "--workload register --concurrency 8 --rate 500 --clump 20ms --time 1s",
		race:  true,
	}
	cStore = failure{
		name:  "c",
		build: `cc -O1 -o "$1" cmd/internal/e2e/testdata/crashes/store.c`,
		file:  httpStore + "run: [$DATA, log, sync-first]\n",
		flags: "--workload durability --nemesis power --time 3s",
	}
	pythonStore = failure{
		name:  "python",
		build: `cp docs/examples/store/kv.py "$1"`,
		file:  httpStore + "run: [8080, $DATA]\n",
		flags: "--workload durability --nemesis power --time 3s",
	}
	etcd = failure{
		name:  "etcd",
		flags: "--system etcd --nodes 3 --workload register --set consistency=stale --concurrency 6 --rate 200 --time 1s",
	}
)

// replayOf returns the check that a failure replays byte for byte from its run directory alone.
func replayOf(f failure) check {
	const run = "run"
	return check{
		name: "replay-" + f.name,
		only: "amd64",
		prepare: func(ctx context.Context, b *bench, dir string) error {
			recorded, err := b.recording(ctx, f)
			if err != nil {
				return fmt.Errorf("record the failure: %w", err)
			}
			return os.CopyFS(filepath.Join(dir, run), os.DirFS(recorded))
		},
		script: "rift replay " + run + " --trust",
		exit:   exitInvalid,
		verify: func(dir string) error { return verifyReplay(dir, run) },
	}
}

// recording returns the run directory of a failure. All machines get the same one.
func (b *bench) recording(ctx context.Context, f failure) (string, error) {
	if run, ok := b.recorded[f.name]; ok {
		return run, nil
	}
	dir, err := b.emptyDir("recorded", f.name)
	if err != nil {
		return "", err
	}
	args := append([]string{"sim", "--store", dir}, strings.Fields(f.flags)...)
	if f.build != "" {
		file := filepath.Join(dir, "kv.yaml")
		args = append(args, file)
		err := errors.Join(os.WriteFile(file, []byte(f.file), 0o644), build(ctx, "amd64", "sh", "-c", f.build, "sh", filepath.Join(dir, "kv")))
		if err != nil {
			return "", err
		}
	}
	const seeds = 200
	for seed := 1; seed <= seeds; seed++ {
		if run, err := b.trySeed(ctx, f, dir, append(args, "--seed", fmt.Sprint(seed))); run != "" || err != nil {
			if err == nil {
				b.recorded[f.name] = run
			}
			return run, err
		}
	}
	return "", fmt.Errorf("none of %d seeds shows it", seeds)
}

// trySeed runs rift, whose results go to dir. If it finds the failure, trySeed returns its run.
func (b *bench) trySeed(ctx context.Context, f failure, dir string, args []string) (run string, err error) {
	if invalid, err := b.violates(ctx, args); !invalid {
		return "", err
	}
	if run, err = filepath.EvalSymlinks(filepath.Join(dir, filepath.Base(latest))); err != nil || !f.race {
		return run, err
	}
	if invalid, err := b.violates(ctx, slices.Concat(args, []string{"--holds", "none"})); invalid || err != nil {
		return "", err
	}
	return run, nil
}

// violates runs rift on this machine, and reports whether it found a violation.
func (b *bench) violates(ctx context.Context, args []string) (bool, error) {
	cmd := exec.CommandContext(ctx, filepath.Join(b.bin, "rift"), args...)
	out, err := cmd.CombinedOutput()
	exit := cmd.ProcessState.ExitCode()
	if exit < 0 || exit >= exitNotRun {
		return false, fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return exit == exitInvalid, nil
}

// verifyReplay requires that a run in dir was replayed, with the same system calls and the same
// history. The exit code does not show that: it is the same if only the violation recurs.
func verifyReplay(dir, run string) error {
	run = filepath.Join(dir, run)
	var all history.Replays
	b, err := os.ReadFile(filepath.Join(run, history.ReplaysFile))
	if err != nil || json.Unmarshal(b, &all) != nil || all.Hits == 0 {
		return errors.New("the run has no record of an exact replay")
	}
	replay := filepath.Join(dir, all.Replays[0].Dir)
	if difference, err := native.FirstDifference(run, replay); err != nil {
		return err
	} else if difference != "" {
		return fmt.Errorf("the replay differs at %s", difference)
	}
	was, wasErr := os.ReadFile(filepath.Join(run, history.HistoryFile))
	is, isErr := os.ReadFile(filepath.Join(replay, history.HistoryFile))
	if err := errors.Join(wasErr, isErr); err != nil || bytes.Equal(was, is) {
		return err
	}
	return errors.New("the replay has another history")
}
