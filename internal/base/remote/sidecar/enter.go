//go:build linux

package sidecar

import (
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
)

// entry is a command and the local directory that will be its root.
type entry struct {
	Command
	Place string `json:"place"`
}

// filesFolder is the mount point of the other machine's files, inside the command's root.
const filesFolder = "/run/rift-files"

// run starts the command, and returns its exit code. It forwards signals from the other side. If
// the connection breaks, it no longer waits for the command.
func (e entry) run(cmd *exec.Cmd, orders *json.Decoder) (exit int, err error) {
	description, err := json.Marshal(e)
	if err != nil {
		return 0, err
	}
	reading, writing, err := os.Pipe()
	if err != nil {
		return 0, err
	}
	defer reading.Close()
	cmd.ExtraFiles = []*os.File{reading}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		writing.Close()
		return 0, fmt.Errorf("start the command: %w", err)
	}
	_, err = writing.Write(description)
	if err := errors.Join(err, writing.Close()); err != nil {
		return 0, errors.Join(err, cmd.Process.Kill(), cmd.Wait())
	}
	go func() {
		var o order
		for orders.Decode(&o) == nil {
			_ = cmd.Process.Signal(syscall.Signal(o.Signal)) // it may have just exited
		}
		_ = cmd.Process.Signal(unix.SIGTERM)
		time.AfterFunc(grace, func() { _ = cmd.Process.Kill() })
	}()
	if err := cmd.Wait(); cmd.ProcessState == nil || !cmd.ProcessState.Exited() {
		return 0, fmt.Errorf("run the command: %w", err)
	}
	return cmd.ProcessState.ExitCode(), nil
}

// Enter turns this process, which Serve has started, into the command. It returns only with an
// error.
func Enter() error {
	const description = 3 // the first of a command's extra files
	var e entry
	from := os.NewFile(description, "description")
	if err := json.NewDecoder(from).Decode(&e); err != nil {
		return fmt.Errorf("read the command: %w", err)
	}
	from.Close()
	if err := e.prepareRoot(); err != nil {
		return fmt.Errorf("prepare the command's files: %w", err)
	}
	if err := errors.Join(unix.Chroot(e.Place), unix.Chdir(e.Dir)); err != nil {
		return fmt.Errorf("change to directory %s: %w", e.Dir, err)
	}
	env := slices.DeleteFunc(e.Env, func(v string) bool {
		return strings.HasPrefix(v, "DOCKER_") && !strings.HasPrefix(v, "DOCKER_CONFIG=") // which has the logins
	})
	env = append(env, "DOCKER_HOST=unix://"+EngineSocket, insideVariable+"=1")
	return fmt.Errorf("run %s: %w", e.Program, unix.Exec(e.Program, append([]string{e.Program}, e.Args...), env))
}

// prepareRoot creates the command's root directory. It has the files of the user's machine, except
// for /proc, /sys, /dev and the paths in There, which are this machine's.
func (e entry) prepareRoot() error {
	there := append([]string{"/proc", "/sys", "/dev"}, e.There...)
	if err := e.showFolder("/", append(there, "/run")); err != nil {
		return err
	}
	for _, path := range there {
		if err := bind(path, filepath.Join(e.Place, path), true); err != nil {
			return err
		}
	}
	// this program, which need not be transferred again
	return bind("/proc/self/exe", filepath.Join(e.Place, e.Program), false)
}

// showFolder exposes a directory of the user's machine at the same path, without the paths in
// except.
func (e entry) showFolder(folder string, except []string) error {
	if err := os.MkdirAll(filepath.Join(e.Place, folder), 0o755); err != nil {
		return err
	}
	entries, err := os.ReadDir(filepath.Join(e.Place, filesFolder, folder))
	if err != nil && (folder == "/" || !errors.Is(err, fs.ErrPermission) && !errors.Is(err, fs.ErrNotExist)) {
		return err
	}
	for _, entry := range entries {
		path := filepath.Join(folder, entry.Name())
		holds := slices.ContainsFunc(except, func(b string) bool { return strings.HasPrefix(b, path+"/") })
		switch {
		case slices.Contains(except, path):
		case holds && entry.IsDir():
			err = e.showFolder(path, except)
		default:
			err = e.show(path, entry)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// show exposes one file, directory or link of the user's machine at the same path.
func (e entry) show(path string, entry fs.DirEntry) error {
	from, to := filepath.Join(e.Place, filesFolder, path), filepath.Join(e.Place, path)
	if entry.Type()&fs.ModeSymlink != 0 {
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	}
	return bind(from, to, entry.IsDir())
}

// bind bind-mounts a file, or a directory with its submounts.
func bind(from, to string, folder bool) error {
	var err error
	if folder {
		err = os.MkdirAll(to, 0o755)
	} else if _, unseen := os.Lstat(to); unseen != nil {
		err = os.WriteFile(to, nil, 0o755)
	}
	if err != nil {
		return err
	}
	if err := unix.Mount(from, to, "", unix.MS_BIND|unix.MS_REC, ""); err != nil {
		return fmt.Errorf("mount %s at %s: %w", from, to, err)
	}
	return nil
}
