package suite

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/internal/base/cli/interrupt"
	"rift/internal/history/testlog"
)

// outsideName is the os.Args[0] of the process that confines a command outside the simulation.
const outsideName = "rift-outside"

// outsideScratch is where that process keeps what the command writes. It always exists.
const (
	outsideScratch = "/dev/shm"
	outsideReport  = outsideScratch + "/" + history.TestsFile
)

func init() {
	if len(os.Args) == 1 && os.Args[0] == outsideName {
		var r outsideRequest
		var result outsideResult
		err := json.NewDecoder(os.Stdin).Decode(&r)
		if err == nil {
			result, err = runConfined(r.Exec, r.Limit)
		}
		if err != nil {
			result.Error = err.Error()
		}
		_ = json.NewEncoder(os.Stdout).Encode(result) // nobody else could be told
		os.Exit(0)
	}
}

type outsideRequest struct {
	Exec  history.Exec
	Limit time.Duration
}

type outsideResult struct {
	Result
	Error string
}

// Outside runs a command once on the real kernel, with a time limit. As in the simulation, the
// command has only the loopback network, and all that it writes goes to memory.
func Outside(ctx context.Context, e history.Exec, limit time.Duration) (Result, error) {
	input, err := json.Marshal(outsideRequest{ForRun(e, outsideReport), limit})
	if err != nil {
		return Result{}, err
	}
	cmd := exec.CommandContext(ctx, "/proc/self/exe")
	cmd.Args, cmd.Stdin = []string{outsideName}, bytes.NewReader(input)
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  unix.CLONE_NEWUSER | unix.CLONE_NEWPID | unix.CLONE_NEWNS | unix.CLONE_NEWNET | unix.CLONE_NEWIPC,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}, GidMappings: []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}},
		Pdeathsig: unix.SIGKILL,
	}
	var result outsideResult
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, &result)
	}
	if err == nil && result.Error != "" {
		err = errors.New(result.Error)
	}
	return result.Result, err
}

// runConfined runs a command. The process must be the first of new namespaces.
func runConfined(e history.Exec, limit time.Duration) (result outsideResult, err error) {
	if err := errors.Join(protectFiles(e), raiseLoopback()); err != nil {
		return result, err
	}
	log, err := os.Create(filepath.Join(outsideScratch, history.CommandLog))
	if err != nil {
		return result, err
	}
	defer log.Close()
	cmd := &exec.Cmd{Path: e.Path, Args: e.Args, Dir: e.Dir, Env: e.Env, Stdout: log, Stderr: log}
	if e.Program != "" && !showProgram(e) {
		cmd.Path, cmd.Args[0] = e.Program, e.Program
	}
	// In a further namespace it is its own user again, and cannot undo the mounts.
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  unix.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: int(e.UID), Size: 1}}, GidMappings: []syscall.SysProcIDMap{{ContainerID: int(e.GID), Size: 1}},
	}
	began, err := log.Stat()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return result, err
	}
	timer := time.AfterFunc(limit, func() { _ = cmd.Process.Signal(os.Interrupt) }) // pytest then writes its report
	time.AfterFunc(limit+interrupt.Grace, func() { _ = cmd.Process.Kill() })
	_ = cmd.Wait() // its state says more
	result.TimedOut = !timer.Stop()
	result.Code, result.Killed = cmd.ProcessState.ExitCode(), result.TimedOut || !cmd.ProcessState.Exited()
	output, _ := os.ReadFile(log.Name()) // then it names no tests
	report, _ := os.ReadFile(outsideReport)
	if len(report) == 0 && e.Runner == "" {
		report = []byte(writtenReports(e.Dir, began.ModTime()))
	}
	result.Tests = testlog.Parse(e.Args, string(output), report)
	return result, nil
}

// showProgram gives a program the path that it has in the simulation, and reports whether it could.
func showProgram(e history.Exec) bool {
	content, err := os.ReadFile(e.Program)
	return err == nil && os.WriteFile(e.Path, content, 0o755) == nil
}

// writtenReports returns the JUnit reports below a directory that are not older than some time.
func writtenReports(dir string, since time.Time) string {
	var written []string
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error { // it returns no error
		if err == nil && filepath.Ext(path) == ".xml" {
			if info, err := e.Info(); err == nil && !info.ModTime().Before(since) {
				written = append(written, path)
			}
		}
		return nil
	})
	return testlog.Reports(written, dir, os.ReadFile)
}

// protectFiles makes all files read-only, and then covers the directories in which commands usually
// write with overlays.
func protectFiles(e history.Exec) error {
	err := errors.Join(
		unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""),
		unix.MountSetattr(unix.AT_FDCWD, "/", unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY}),
		unix.Mount("proc", "/proc", "proc", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""),
		unix.Mount("rift", outsideScratch, "tmpfs", unix.MS_NOSUID, ""))
	if err != nil {
		return fmt.Errorf("protect the files: %w", err)
	}
	dirs := []string{"/tmp", "/var/tmp", os.TempDir(), os.Getenv("HOME"), e.Dir}
	slices.Sort(dirs) // parents first
	var covered []string
	for i, dir := range dirs {
		if _, missing := os.Stat(dir); missing != nil || slices.ContainsFunc(covered, func(c string) bool { return strings.HasPrefix(dir+"/", c+"/") }) {
			continue
		}
		if err := overlay(dir, filepath.Join(outsideScratch, fmt.Sprint(".", i))); err == nil {
			covered = append(covered, dir)
		} else if dir == e.Dir || dir == os.TempDir() { // the others may stay read-only
			return fmt.Errorf("mount an overlay on %s: %w", dir, err)
		}
	}
	return nil
}

func raiseLoopback() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	request, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, request)
}
