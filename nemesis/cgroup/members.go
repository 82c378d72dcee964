package cgroup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"rift/internal/base/lists"
	"rift/internal/base/sched"
)

// Make creates the group, with its parent if that is missing, in every hierarchy that allows it. It
// returns an error if none does.
func (g Group) Make() error {
	if len(g.homes) == 0 {
		return errors.New("no cgroup hierarchy is mounted")
	}
	var first error
	made := false
	for _, dir := range g.dirs() {
		err := g.homeAt(dir).make()
		first, made = cmp.Or(first, err), made || err == nil
	}
	if made {
		return nil // Able reports missing controllers
	}
	return fmt.Errorf("create cgroup %s: %w", g.Path, explained(first))
}

// homeAt returns the home that has one of the group's directories.
func (g Group) homeAt(dir string) home {
	for _, h := range g.homes {
		if h.dir == dir {
			return h
		}
	}
	return home{dir: dir}
}

// make creates the group's directory. In v2, it also enables the controllers in the group's
// ancestors, since a group only inherits those.
func (h home) make() error {
	if err := os.MkdirAll(h.dir, 0o755); err != nil || !h.unified {
		return err
	}
	return errors.Join(h.parent().enable(CPU), h.parent().enable(Memory))
}

func (h home) parent() home { return home{path.Dir(h.dir), h.unified} }

// enable gives a controller to the children of a group of version 2. If the group lacks it, enable
// first tries to get it from the groups above. It is no error if they refuse.
func (h home) enable(c Controller) error {
	has, err := h.read("cgroup.controllers")
	if err != nil {
		return err // above the root of the hierarchy, too
	}
	if !slices.Contains(strings.Fields(has), string(c)) {
		if h.parent().enable(c) != nil {
			return nil
		}
		has, err = h.read("cgroup.controllers")
	}
	if err != nil || !slices.Contains(strings.Fields(has), string(c)) {
		return err
	}
	return h.write("cgroup.subtree_control", "+"+string(c))
}

// Join moves a process and all its threads into the group. Its future children will be in the group
// too. If controllers are given, it joins only their hierarchies. It ignores a process that has
// exited.
func (g Group) Join(pid int, only ...Controller) error {
	all := len(only) == 0
	if all {
		only = controllers
	}
	joined := make(map[string]bool)
	for _, c := range only {
		h, ok := g.homes[c]
		if !ok || joined[h.dir] {
			continue
		}
		joined[h.dir] = true
		err := h.write("cgroup.procs", strconv.Itoa(pid))
		if err != nil && !errors.Is(err, unix.ESRCH) && (!all || !errors.Is(err, fs.ErrNotExist)) {
			return fmt.Errorf("move process %d into cgroup %s: %w", pid, g.Path, err)
		}
	}
	return nil
}

// Processes returns the sorted PIDs of the processes in the group, in this program's PID namespace.
// A group that does not exist has none.
func (g Group) Processes() ([]int, error) {
	var pids []int
	for _, dir := range g.dirs() {
		text, err := home{dir: dir}.read("cgroup.procs")
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("list the processes of cgroup %s: %w", g.Path, err)
		}
		for _, word := range strings.Fields(text) {
			// 0: a process of another PID namespace
			if pid, err := strconv.Atoi(word); err == nil && pid != 0 {
				pids = append(pids, pid)
			}
		}
	}
	slices.Sort(pids)
	return slices.Compact(pids), nil
}

// Clear thaws the group, kills all processes in it, and waits until they have gone. It returns the
// PIDs that it found.
func (g Group) Clear(ctx context.Context) (found []int, err error) {
	if _, freezes := g.homes[Freezer]; freezes {
		if err := g.Thaw(); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	for {
		pids, err := g.Processes()
		if err != nil || len(pids) == 0 {
			return found, err
		}
		for _, pid := range pids {
			if err := g.kill(pid); err != nil {
				return found, err
			}
			found = lists.AddOnce(found, pid)
		}
		if err := wait(ctx, "kill the processes of", g.Path); err != nil {
			return found, err
		}
	}
}

// kill kills a process if it is still in the group. It checks that again after opening the process,
// since another process may have got the PID meanwhile.
func (g Group) kill(pid int) error {
	p, err := os.FindProcess(pid) // on Linux, this refers to the process itself, not to its PID
	if err != nil {
		return fmt.Errorf("open process %d: %w", pid, err)
	}
	defer func() { _ = p.Release() }()
	if still, err := g.Processes(); err != nil || !slices.Contains(still, pid) {
		return err
	}
	if err := p.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("kill process %d: %w", pid, err)
	}
	return nil
}

// Remove removes the group and its limits. The group must be empty. Remove does nothing if the
// group does not exist.
func (g Group) Remove(ctx context.Context) error {
	for _, dir := range g.dirs() {
		for {
			err := unix.Rmdir(dir)
			if err == nil || errors.Is(err, unix.ENOENT) {
				break
			}
			if !errors.Is(err, unix.EBUSY) { // a process that has just exited may still be counted
				return fmt.Errorf("remove cgroup %s: %w", dir, err)
			}
			if err := wait(ctx, "remove", g.Path); err != nil {
				return err
			}
		}
	}
	return nil
}

// wait waits for a moment. Callers must poll, since the kernel does not report when a group of
// version 1 becomes empty.
func wait(ctx context.Context, what, group string) error {
	const moment = 5 * time.Millisecond
	if !sched.Sleep(ctx, moment) {
		return fmt.Errorf("%s cgroup %s: %w", what, group, ctx.Err())
	}
	return nil
}
