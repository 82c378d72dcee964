package runspec

import (
	"slices"
	"strings"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/nemesis"
)

// aimsAtLeader reports whether a fault target depends on which node is the leader.
func aimsAtLeader(target string) bool {
	return strings.Contains(target, "leader") || strings.Contains(target, "followers")
}

// lacksLeader reports whether a target needs a leader that the system cannot identify.
func (s *Spec) lacksLeader(target string) bool {
	l, ok := s.System.(interface{ TellsLeaderOf(role string) bool })
	role, _, _ := strings.Cut(target, "/")
	return ok && aimsAtLeader(target) && !l.TellsLeaderOf(role)
}

// lacksTargets reports whether all targets of a fault need such a leader.
func (s *Spec) lacksTargets(f nemesis.Choice) bool {
	return len(f.Targets) > 0 && !slices.ContainsFunc(f.Targets, func(target string) bool { return !s.lacksLeader(target) })
}

// leaveOutLeader removes leader-based targets if the system cannot identify its leader. It returns
// an error if the user asked for one explicitly.
func (s *Spec) leaveOutLeader(planned []history.PlannedFault) error {
	for _, choice := range s.Test.Nemesis {
		if _, targets, _ := strings.Cut(choice, ":"); slices.ContainsFunc(strings.Split(targets, "+"), s.lacksLeader) {
			return unknownLeader("--nemesis", choice, s.System)
		}
	}
	for _, p := range planned {
		if s.lacksLeader(p.Target) {
			return unknownLeader("--plan", p.Kind+" "+p.Target, s.System)
		}
	}
	for i, f := range s.faults {
		if s.lacksTargets(f) {
			return unknownLeader("--nemesis", f.Kind.Name, s.System)
		}
		s.faults[i].Targets = slices.DeleteFunc(slices.Clone(f.Targets), s.lacksLeader)
	}
	return nil
}

func unknownLeader(flag, given string, s harness.System) error {
	return usage.Errorf("invalid %s %s: cannot tell which node of %s is the leader; "+
		"choose other targets, or add a view function to its client (or a view field to a role without clients)", flag, given, s.Name())
}
