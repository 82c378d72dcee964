//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// The stages of a machine's start. Each is a new process of this program.
const (
	stageEnter = "-stage-enter" // joins control groups, which are the root groups for the next stage
	stageBoot  = "-stage-boot"  // prepares the machine, and is its first process
	stageTend  = "-stage-tend"  // is the first process of a PID namespace in the machine
	stageRoot  = "-stage-root"  // starts an engine with its own programs and libraries
)

var stages = map[string]func(args []string) (exit int, err error){
	stageEnter: enter, stageBoot: boot, stageTend: tend, stageRoot: enterRoot,
}

// enter creates the machine's control groups. A namespace of control groups belongs to a thread, so
// the next stage is a new program.
func enter(args []string) (exit int, err error) {
	o, err := readArgument[order](args)
	if err != nil {
		return 0, err
	}
	runtime.LockOSThread()
	if err := joinGroups(filepath.Base(o.Folder)); err != nil {
		return 0, err
	}
	if err := unix.Unshare(unix.CLONE_NEWCGROUP); err != nil {
		return 0, fmt.Errorf("create a namespace of control groups: %w", err)
	}
	return 0, unix.Exec(self, []string{os.Args[0], stageBoot, args[0]}, os.Environ())
}

// readArgument decodes the only argument of a stage.
func readArgument[T any](args []string) (v T, err error) {
	if len(args) != 1 {
		return v, errors.New("this flag is only for internal use")
	}
	err = json.Unmarshal([]byte(args[0]), &v)
	return v, err
}

// boot prepares the machine, starts its engine, and runs the command.
func boot(args []string) (exit int, err error) {
	o, err := readArgument[order](args)
	if err != nil {
		return 0, err
	}
	s, err := find(o.Setting)
	if err != nil {
		return 0, err
	}
	if err := prepare(o, s); err != nil {
		return 0, err
	}
	if err := os.Setenv("PATH", machineBin+":"+os.Getenv("PATH")); err != nil {
		return 0, err
	}
	if !s.noEngine {
		if err := startEngine(s); err != nil {
			return 0, err
		}
	}
	if s.firewall != "" {
		if err := raiseFirewall(s.firewall); err != nil {
			return 0, err
		}
	}
	if s.rootless {
		if err := os.Setenv("DOCKER_HOST", "unix://"+s.socket()); err != nil {
			return 0, err
		}
	}
	user := userOf(s.user)
	if s.confined {
		if err := confine(); err != nil {
			return 0, err
		}
		return watch{Command: o.Command, User: user, Bystanders: 1, Root: confinedRoot}.run()
	}
	if s.apart {
		return tendApart(watch{Command: o.Command, User: user, Bystanders: manyBystanders})
	}
	return watch{Command: o.Command, User: user, Bystanders: 1}.run()
}

// confinedRoot is a second mount point of the machine's files.
const confinedRoot = "/run/confined"

// confine creates another root directory. A process with this root cannot create user namespaces,
// since its root is not that of its mount namespace.
func confine() error {
	return errors.Join(os.Mkdir(confinedRoot, 0o755), mount("/", confinedRoot, "", unix.MS_BIND|unix.MS_REC))
}

// raiseFirewall adds firewall rules, which also apply to packets that bridges forward.
func raiseFirewall(commands string) error {
	if err := os.WriteFile("/proc/sys/net/bridge/bridge-nf-call-iptables", []byte("1"), 0); err != nil {
		return fmt.Errorf("apply the firewall to bridges: %w", err)
	}
	if out, err := exec.Command("nft", commands).CombinedOutput(); err != nil {
		return fmt.Errorf("nft: %w: %s", err, out)
	}
	return nil
}

// Directories of the machine.
const (
	machineDir = "/run/machine" // its directory
	homeDir    = "/var/tmp"     // of the machine's user
	machineBin = "/var/tmp/bin" // the programs to test
	userRun    = "/run/user/1000"
)

// prepare mounts the machine's own directories: /proc, /sys, /run, /var/lib and /var/tmp.
func prepare(o order, s setting) error {
	all, err := hierarchies()
	if err != nil {
		return err
	}
	if s.unified {
		all = onlyUnified(all)
	}
	lib, tmp := filepath.Join(o.Folder, "lib"), filepath.Join(o.Folder, "tmp")
	for _, dir := range []string{lib, tmp, filepath.Join(o.Folder, "etc"), filepath.Join(o.Folder, "work")} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
	}
	if err := os.Chmod(tmp, 0o777|os.ModeSticky); err != nil {
		return err
	}
	folder, err := unix.Open(o.Folder, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(folder)
	bin, err := unix.Open(o.Bin, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(bin)
	if err := errors.Join(
		mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE),
		mount("proc", "/proc", "proc", 0),
		mount("sysfs", "/sys", "sysfs", 0),
		mountGroups(all),
		mount("run", "/run", "tmpfs", 0),
		os.Mkdir(machineDir, 0o755),
		mount(fmt.Sprintf("/proc/self/fd/%d", folder), machineDir, "", unix.MS_BIND),
		mount(filepath.Join(machineDir, "lib"), "/var/lib", "", unix.MS_BIND),
		mount(filepath.Join(machineDir, "tmp"), homeDir, "", unix.MS_BIND),
		os.MkdirAll(machineBin, 0o755),
		mount(fmt.Sprintf("/proc/self/fd/%d", bin), machineBin, "", unix.MS_BIND),
		ownAccounts(),
		mount("", "/", "", unix.MS_REC|unix.MS_SHARED), // PID namespaces within it see each other's mounts
		unix.Sethostname([]byte(s.name)),
	); err != nil {
		return err
	}
	loopback, err := netlink.LinkByName("lo")
	if err != nil {
		return err
	}
	return netlink.LinkSetUp(loopback)
}

// ownAccounts mounts an /etc for the machine. It has a user with a range of further user IDs, which
// engines need to remap root.
func ownAccounts() error {
	layers := fmt.Sprintf("lowerdir=/etc,upperdir=%s/etc,workdir=%[1]s/work", machineDir)
	if err := unix.Mount("overlay", "/etc", "overlay", 0, layers); err != nil {
		return fmt.Errorf("mount /etc: %w", err)
	}
	for path, line := range map[string]string{
		"/etc/passwd": fmt.Sprintf("%s:x:%d:%[2]d::%s:/bin/sh\n", userName, userID, homeDir),
		"/etc/group":  fmt.Sprintf("%s:x:%d:\n", userName, userID),
		"/etc/subuid": userName + ":100000:65536\n",
		"/etc/subgid": userName + ":100000:65536\n",
	} {
		was, err := os.ReadFile(path)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		if err := os.WriteFile(path, append([]byte(line), was...), 0o644); err != nil {
			return err
		}
	}
	return nil
}

func mount(what, where, kind string, flags uintptr) error {
	if err := unix.Mount(what, where, kind, flags, ""); err != nil {
		return fmt.Errorf("mount %s: %w", where, err)
	}
	return nil
}

// User and group IDs in a machine.
const (
	userName = "tester"
	userID   = 1000
	groupID  = 4000 // of the group docker
)

// userOf returns the credentials for a command, or nil for root.
func userOf(a account) *syscall.Credential {
	switch a {
	case member:
		return &syscall.Credential{Uid: userID, Gid: userID, Groups: []uint32{groupID}}
	case guest:
		return &syscall.Credential{Uid: userID, Gid: userID, NoSetGroups: false}
	}
	return nil
}
