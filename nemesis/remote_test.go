//go:build linux

package nemesis

import (
	"slices"
	"testing"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

// oneNode is a cluster of one node that is down.
type oneNode struct{ Cluster }

func (oneNode) Nodes() []string          { return []string{"n1"} }
func (oneNode) Host(string) (Host, bool) { return Host{}, false }

// An added kind might take the PID of a node elsewhere for one of this machine.
func TestAddedKindsMustSayThatTheyWorkRemotely(t *testing.T) {
	defer func(old []Kind) { Kinds = old }(Kinds)
	silent, declared := Kinds[0], Kinds[0]
	silent.Name, declared.Name, declared.Remote = "silent", "declared", true
	Kinds = append(slices.Clone(Kinds), silent, declared)
	there := faulttest.ThroughAgent(t, oneNode{})
	for kind, want := range map[string]bool{"kill": true, "declared": true, "silent": false} {
		plan := []history.PlannedFault{{Kind: kind, Target: fault.One}}
		faulttest.Check(t, Able(plan, oneNode{}))
		if err := Able(plan, there); (err == nil) != want {
			t.Errorf("%s on another machine: %v", kind, err)
		}
	}
}
