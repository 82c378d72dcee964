package processes

import (
	"fmt"
	"path/filepath"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/cgroup"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/proc"
)

// Freeze freezes the control groups of nodes.
var Freeze = fault.Kind{
	Name:      "freeze",
	Doc:       "Freezes all of a node's processes at once, like pausing a container or taking a snapshot of a VM.",
	Targets:   fault.NodeTargets,
	Class:     faultclass.Crashes,
	Simulated: true,
	Harmless:  true,
	Exclusive: true,
	Effects:   []history.Effect{history.EffectPause, history.EffectDown},
	How:       "the cgroup freezer, which sends no signal that a process could observe",
	Needs:     "writable cgroups with the freezer; pause works without",
	Proof:     "the kernel reports the cgroup as frozen and every thread is in a frozen state; after the heal it reports it as thawed",
	Draw:      fault.DrawAimed,
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, fault.NodeTargets, nil); err != nil {
			return nil, err
		}
		return &stopFault{planned: p, state: "frozen", newStopper: newGroupStopper}, nil
	},
	Able: func(c fault.Cluster) error {
		if err := ableToFreeze(c); err != nil {
			return fmt.Errorf("%w; use the pause fault instead, which stops processes with signals", err)
		}
		return nil
	},
}

var ableToFreeze = fault.NewGroupCheck("freeze.able", cgroup.Freezer)

var newGroupStopper = stopperFunc("freeze.new", func(h fault.Host) (stopper, error) {
	g, err := fault.GroupOf(h)
	return groupStopper{g}, err
})

// groupStopper freezes a node's control group.
type groupStopper struct{ cgroup.Group }

func (g groupStopper) stop() error { return g.Freeze() }

// resume thaws the group, unless it was removed with its node.
func (g groupStopper) resume() error {
	if !g.Exists() {
		return nil
	}
	return g.Thaw()
}

// threads counts no thread as stopped before the kernel says that the group is frozen. A thread
// that was just being started is frozen a little later.
func (g groupStopper) threads() (all, stopped int, err error) {
	frozen, err := g.Frozen()
	if err != nil {
		return 0, 0, err
	}
	pids, _ := g.Processes() // a group that has gone has none
	for _, pid := range pids {
		// the pattern is well formed
		stats, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
		for _, path := range stats {
			state, _ := proc.ReadStat(path)
			if state == 'Z' || state == 'X' || state == 0 {
				continue // it has exited
			}
			all++
			if frozen && g.Still(state) {
				stopped++
			}
		}
	}
	return all, stopped, nil
}

// resumed asks the kernel whether the group is frozen.
func (g groupStopper) resumed() (bool, error) {
	frozen, err := g.Frozen()
	if !g.Exists() {
		return true, nil
	}
	return !frozen && err == nil, err
}

func (g groupStopper) close() {}
