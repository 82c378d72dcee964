// Package scope gets an ordinary user a cgroup in which Rift may create those of nodes.
//
// A login session's own cgroup belongs to root, and no process can leave it without root. But
// systemd delegates another part of the hierarchy to the user's service manager, which starts a
// command in a scope there on request. It removes the scope and all groups in it once they are
// empty, even if Rift is killed.
package scope

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
)

// hierarchy is where systemd mounts cgroup v2.
const hierarchy = "/sys/fs/cgroup"

// leaf is the group for Rift's own processes. A group whose children have limits must be empty.
const leaf = "harness"

// Offered reports whether this user has a service manager that can delegate cgroups.
func Offered() bool {
	_, noCommand := exec.LookPath("systemd-run")
	_, notUnified := os.Stat(filepath.Join(hierarchy, "cgroup.controllers"))
	_, noManager := os.Stat(filepath.Join(os.Getenv("XDG_RUNTIME_DIR"), "systemd", "private"))
	return noCommand == nil && notUnified == nil && noManager == nil
}

// Command returns a command line that runs another in a new scope, as the same process. That must
// call [Enter]. Some versions of systemd expand variables in its arguments.
func Command(args ...string) []string {
	return append([]string{
		"systemd-run", "--user", "--scope", "--quiet", "--collect", "--property=Delegate=yes",
		"--unit=rift-" + rand.Text()[:8] + ".scope", "--description=Rift and its nodes", "--",
	}, args...)
}

// Enter makes room in a new scope for the groups of nodes, by moving this process aside.
func Enter() error {
	group := Group()
	if group == "" {
		return fmt.Errorf("process %d is not in a scope of Rift", os.Getpid())
	}
	dir := filepath.Join(hierarchy, group, leaf)
	if err := os.Mkdir(dir, 0o755); err != nil {
		return fmt.Errorf("create a cgroup: %w", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "cgroup.procs"), []byte(strconv.Itoa(os.Getpid())), 0); err != nil {
		return fmt.Errorf("join a cgroup: %w", err)
	}
	return nil
}

// Group returns the path of this process's scope in the hierarchy, or "" if it is in none that
// [Command] has created.
func Group() string {
	groups, _ := os.ReadFile("/proc/self/cgroup") // or there are none
	return groupIn(string(groups))
}

var ownLine = regexp.MustCompile(`(?m)^0::(/.*/rift-[A-Z2-7]{8}\.scope)(/` + leaf + `)?$`)

// groupIn is like Group, for the contents of /proc/PID/cgroup.
func groupIn(groups string) string {
	if match := ownLine.FindStringSubmatch(groups); match != nil {
		return match[1]
	}
	return ""
}
