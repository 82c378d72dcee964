// Package remedy describes what a user can do about something that a machine lacks.
package remedy

import "os"

// A Remedy is one way to get a missing feature. The zero value means that none is known.
type Remedy struct {
	Text    string // an instruction, such as "start Docker"
	Command string // a shell command that follows it, or ""
}

// String returns the remedy as a part of an error. A terminal may wrap that, which would break a
// long command, so it refers to the doctor instead.
func (r Remedy) String() string {
	if r.Command == "" {
		return r.Text
	}
	return r.Text + " (`rift doctor` prints the command)"
}

// InContainer reports whether this process runs in a container, whose options decide what it may
// do.
func InContainer() bool {
	for _, marker := range []string{"/.dockerenv", "/run/.containerenv"} {
		if _, err := os.Stat(marker); err == nil {
			return true
		}
	}
	// Container runtimes hide this file behind /dev/null.
	keys, err := os.Stat("/proc/keys")
	return os.Getenv("container") != "" || InPod() || err == nil && keys.Mode()&os.ModeDevice != 0
}

// InPod reports whether this process runs in a pod of Kubernetes.
func InPod() bool { return os.Getenv("KUBERNETES_SERVICE_HOST") != "" }
