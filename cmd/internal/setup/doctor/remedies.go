package doctor

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness"
	"rift/harness/machine"
	"rift/internal/base/host/remedy"
	"rift/internal/base/host/scope"
	"rift/nemesis"
)

// This file says which features the faults need, and how this machine can get a missing one.

// The names of some of [machine.Features].
const (
	firewall = "firewall of bridges"
	queues   = "packet queues"
	clocks   = "clocks of processes"
	fuse     = "file systems of programs"
	cgroups  = "cgroups"
)

// needs holds the feature without which a kind of fault cannot work, except for disk faults.
var needs = map[string]string{
	"partition": firewall, "clock": clocks, "cpu": cgroups, "memory": cgroups, "freeze": cgroups,
	"bandwidth": queues, "corrupt": queues, "delay": queues, "duplicate": queues, "hold-traffic": queues, "reorder": queues,
}

// featureFor returns the feature that a kind of fault needs, or "".
func featureFor(k nemesis.Kind) string {
	if k.Disk {
		return fuse
	}
	return needs[k.Name]
}

// remedyFor returns how to get a feature that is missing. rootless means that this process is root
// only in its user namespace.
func remedyFor(f machine.Feature, rootless bool) remedy.Remedy {
	switch f.Name {
	case fuse:
		if r := fuseRemedy(unix.Access("/dev/fuse", unix.R_OK|unix.W_OK), remedy.InContainer()); r.Text != "" {
			return r
		}
	case cgroups:
		own, _ := os.ReadFile("/proc/self/cgroup") // or there are none
		return cgroupRemedy(string(own), scope.Group() != "", rootless)
	}
	return remedy.Remedy{Text: f.Get}
}

// fuseRemedy returns the remedy for an error of accessing /dev/fuse, if it has one.
func fuseRemedy(err error, contained bool) remedy.Remedy {
	switch {
	case err != nil && contained:
		return remedy.Remedy{Text: "start the container with --device /dev/fuse"}
	case errors.Is(err, fs.ErrNotExist):
		return remedy.Remedy{Text: "load the kernel's module", Command: "sudo modprobe fuse"}
	case errors.Is(err, fs.ErrPermission):
		return remedy.Remedy{Text: "let all users open the device, as most distributions do", Command: "sudo chmod 666 /dev/fuse"}
	}
	return remedy.Remedy{}
}

// cgroupRemedy returns the remedy for a process that cannot limit nodes. own is its
// /proc/self/cgroup.
func cgroupRemedy(own string, inScope, rootless bool) remedy.Remedy {
	const dir = "/etc/systemd/system/user@.service.d"
	switch {
	case inScope: // before version 252, systemd did not delegate cpu
		return remedy.Remedy{
			Text: "let systemd delegate the controllers to users, and then reboot",
			Command: "sudo mkdir -p " + dir + ` && printf '[Service]\nDelegate=cpu memory pids\n' | sudo tee ` + dir +
				"/rift.conf",
		}
	case rootless && strings.HasPrefix(own, "0::/") && strings.Contains(own, ".slice/"):
		return remedy.Remedy{Text: "log in as this user instead of using su or sudo, so that systemd delegates cgroups; or run rift as root"}
	case remedy.InContainer():
		return remedy.Remedy{Text: "run rift as root, in a container that was started with --privileged"}
	case rootless:
		return remedy.Remedy{Text: "run rift as root; other users need systemd and cgroup v2"}
	}
	return remedy.Remedy{Text: "mount a writable cgroup hierarchy with the cpu and memory controllers under /sys/fs/cgroup"}
}

// An engine is what can be seen of a Docker that does not respond.
type engine struct {
	named     bool  // by DOCKER_HOST or a context
	socket    error // of accessing the system's
	installed bool
}

func findEngine(failure error) engine {
	_, missing := exec.LookPath("dockerd")
	if missing != nil {
		_, missing = os.Stat("/usr/sbin/dockerd") // which is not in a user's PATH on Debian
	}
	return engine{named: errors.Is(failure, harness.ErrNamedEngine), socket: unix.Access("/var/run/docker.sock", unix.W_OK), installed: missing == nil}
}

func (e engine) remedy() remedy.Remedy {
	switch {
	case e.named:
		return remedy.Remedy{Text: "start that engine, or select another with DOCKER_HOST or `docker context use`"}
	case errors.Is(e.socket, fs.ErrPermission):
		return remedy.Remedy{Text: "join the docker group, and then log in again", Command: `sudo usermod -aG docker "$USER"`}
	case e.installed:
		return remedy.Remedy{Text: "start Docker", Command: "sudo systemctl start docker"}
	}
	return remedy.Remedy{Text: "install Docker"}
}
