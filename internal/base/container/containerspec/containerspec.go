// Package containerspec describes a container beyond its image and its command: what it mounts, its
// settings, and how its image is built. System files produce these descriptions, a run's directory
// stores them, and clusters follow them.
package containerspec

import (
	"io/fs"
	"regexp"
	"strings"

	"rift/internal/base/lists"
)

// Options are the settings of a container. The zero value is a container with the defaults.
type Options struct {
	Hostname string `json:",omitempty"` // default: the node's name
	Domain   string `json:",omitempty"`
	WorkDir  string `json:",omitempty"`
	Init     bool   `json:",omitempty"` // an init process reaps children and forwards signals
	Stdin    bool   `json:",omitempty"` // standard input stays open
	// Restart restarts the container if it exits during setup.
	Restart bool `json:",omitempty"`
	// Healthy is a command that must succeed in the container before the next one is started.
	Healthy []string `json:",omitempty"`

	Mounts      []Mount           `json:",omitempty"`
	Tmpfs       map[string]string `json:",omitempty"` // mount options by path
	ExtraHosts  []string          `json:",omitempty"` // NAME:ADDRESS
	CapAdd      []string          `json:",omitempty"`
	CapDrop     []string          `json:",omitempty"`
	GroupAdd    []string          `json:",omitempty"`
	SecurityOpt []string          `json:",omitempty"`
	Sysctls     map[string]string `json:",omitempty"`
	Ulimits     []Ulimit          `json:",omitempty"`
	ShmSize     int64             `json:",omitempty"` // in bytes
}

// Ulimit limits a resource of a container's processes. -1 means no limit.
type Ulimit struct {
	Name       string
	Soft, Hard int64
}

// Mount is a directory or a file that a container gets.
type Mount struct {
	Target   string // the path in the container
	Place    Place  `json:",omitempty"`
	ReadOnly bool   `json:",omitempty"`

	// Volume identifies the content. Nodes begin with what a job has left in the volume of this
	// name, below Subpath. Empty: no other container has the same content.
	Volume  string `json:",omitempty"`
	Subpath string `json:",omitempty"`

	// Files is the initial content, as ReadFiles returns it. Nil: what the image has at Target.
	Files []File `json:",omitempty"`
	// Source is a path on this machine from which Files must still be read.
	Source string `json:",omitempty"`
}

// IsFile reports whether a single file is mounted.
func (m Mount) IsFile() bool { return len(m.Files) > 0 && m.Files[0].Mode&fs.ModeType == 0 }

// Place is where the content of a mount is stored.
type Place string

// The places of mounts.
const (
	OnDisk Place = ""       // on the node's disk, where faults reach it
	Aside  Place = "aside"  // in a copy of the node's own, which faults do not reach
	Shared Place = "shared" // in one directory for all containers that mount the volume
)

// Build describes how to build an image from a Dockerfile.
type Build struct {
	Name    string            // distinguishes builds of the same Dockerfile
	Context string            `json:",omitempty"` // default: the Dockerfile's directory
	Inline  string            `json:",omitempty"` // the Dockerfile's text, if there is no file
	Target  string            `json:",omitempty"` // the stage; default: the last
	Args    map[string]string `json:",omitempty"`
}

// AddressMap maps the fixed IPv4 addresses and subnets of a Compose file to those of a run. Runs
// choose their own subnet, so that they collide neither with each other nor with the user's
// networks.
type AddressMap map[string]string

var address = regexp.MustCompile(`\b\d+\.\d+\.\d+\.\d+(/\d+)?\b`)

// Replace replaces the addresses and subnets in a string.
func (m AddressMap) Replace(s string) string {
	if len(m) == 0 {
		return s
	}
	return address.ReplaceAllStringFunc(s, func(found string) string {
		if to, ok := m[found]; ok {
			return to
		}
		ip, _, _ := strings.Cut(found, "/")
		if to, ok := m[ip]; ok {
			return to + found[len(ip):]
		}
		return found
	})
}

// ReplaceAll returns a copy of a list with the addresses and subnets replaced.
func (m AddressMap) ReplaceAll(list []string) []string {
	return lists.Map(list, m.Replace)
}
