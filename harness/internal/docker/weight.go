//go:build linux

package docker

import (
	"github.com/docker/docker/api/types/system"
	mobycontainer "github.com/moby/moby/api/types/container"

	"rift/harness/internal/host"
	"rift/nemesis/cgroup"
)

// nodeResources returns the settings that keep a node from starving on a busy machine.
//
// A weight counts only among the groups of one parent. With the driver cgroupfs, the default parent
// has all containers and the weight of one process, so nodes go next to it, as local ones do. With
// systemd, the parent already weighs as much as all users together.
func nodeResources(engine system.Info) (r mobycontainer.Resources) {
	if !engine.CPUShares {
		return r
	}
	r.CPUShares = host.CPUWeight * cgroup.ProcessShares
	if engine.CgroupDriver == "cgroupfs" {
		r.CgroupParent = "/"
	}
	return r
}
