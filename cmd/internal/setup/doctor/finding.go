package doctor

import (
	"fmt"
	"slices"

	"rift/cmd/internal/setup/faulttrial"
	"rift/internal/base/host/remedy"
	"rift/nemesis"
)

// A Finding is the result of checking one machine feature or one kind of fault.
type Finding struct {
	Where     string `json:"where"` // machine, one of --hosts, or a kind of cluster
	Name      string `json:"name"`  // of a feature or of a kind of fault
	Available bool   `json:"available"`
	Spare     bool   `json:"spare,omitempty"`   // rift works without it
	Saw       string `json:"saw,omitempty"`     // what the check observed
	Why       string `json:"why,omitempty"`     // why it is unavailable
	Get       string `json:"get,omitempty"`     // what is needed to make it available
	Command   string `json:"command,omitempty"` // a shell command that does so
	Cause     string `json:"cause,omitempty"`   // the missing feature that accounts for it
	// Nodes is the system that the fault was tried on.
	Nodes    string  `json:"nodes,omitempty"`
	InjectMS float64 `json:"inject_ms,omitempty"`
	HealMS   float64 `json:"heal_ms,omitempty"`
}

// fail marks the finding as unavailable.
func (f *Finding) fail(why error, r remedy.Remedy) {
	f.Available, f.Saw, f.Why, f.Get, f.Command = false, "", why.Error(), r.Text, r.Command
}

// isFault reports whether the name of a finding is that of a kind of fault.
func isFault(name string) bool {
	return slices.ContainsFunc(nemesis.Kinds, func(k nemesis.Kind) bool { return k.Name == name })
}

// findingOf converts a fault trial to a finding.
func findingOf(cluster string, t faulttrial.Trial) Finding {
	f := Finding{
		Where: cluster, Name: t.Kind.Name, Available: t.Proven(), Nodes: t.System, Saw: t.Inject.Summary,
		InjectMS: t.InjectMS(), HealMS: t.HealMS(),
	}
	if f.Available {
		return f
	}
	f.Saw, f.Why = "", t.Failure()
	if t.System != "" { // or else its cluster did not start, whatever the fault needs
		f.Get = t.Kind.Needs
	}
	return f
}

// String formats the finding as one line, without its remedy.
func (f Finding) String() string {
	mark, text := "✓", f.Saw
	if f.InjectMS > 0 || f.HealMS > 0 {
		text = fmt.Sprintf("inject %.2f ms, heal %.2f ms (%s nodes): %s", f.InjectMS, f.HealMS, f.Nodes, f.Saw)
	}
	if !f.Available {
		mark, text = "✗", f.Why
		if f.Spare {
			mark, text = "–", "optional: "+f.Why
		}
	}
	return fmt.Sprintf("%s %-8s %-24s %s", mark, f.Where, f.Name, text)
}
