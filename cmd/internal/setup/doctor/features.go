package doctor

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"rift/cmd/internal/program/reexec"
	"rift/cmd/internal/run/runner"
	"rift/harness"
	"rift/harness/machine"
	"rift/harness/sim/native"
	"rift/internal/remote"
)

// The names of the findings that every fault depends on.
const (
	forwarding = "firewall lets nodes talk"
	agent      = "agent"
)

// tryFeatures checks the machine features that faults need.
var tryFeatures = remote.NewFunc("doctor.features", func(ctx context.Context, _ remote.None) (all []Finding, err error) {
	owner, err := harness.Claim()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(harness.DataRoot(), owner.Tag)
	defer func() { err = errors.Join(err, os.RemoveAll(dir), owner.Release()) }()
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	for _, feature := range machine.Features {
		saw, err := feature.Try(machine.Trial{Tag: owner.Tag, Dir: dir})
		f := Finding{Name: feature.Name, Spare: feature.Spare, Available: err == nil, Saw: saw}
		if err != nil {
			f.Saw, f.Why, f.Get = "", err.Error(), feature.Get
		}
		all = append(all, f)
	}
	if harness.LocalAble() == nil { // the check needs network namespaces
		all = append(all, tryForwarding(ctx, owner.Tag))
	}
	return all, nil
})

// tryForwarding tries whether nodes on a bridge reach each other through the machine's firewall.
func tryForwarding(ctx context.Context, tag string) Finding {
	f := Finding{Name: forwarding, Saw: "two hosts on a bridge reached each other", Available: true}
	if err := harness.TryForwarding(ctx, tag); err != nil {
		f.Available, f.Saw, f.Why = false, "", err.Error()
		f.Get = "follow the advice above; no fault can be tried until nodes can reach each other"
	}
	return f
}

// tryUserNamespaces checks what a local cluster needs without root.
func tryUserNamespaces(ctx context.Context) Finding {
	f := Finding{Name: "user namespaces", Saw: "started rift in one", Available: true, Spare: true}
	if _, err := reexec.FindEnclosure(ctx); err != nil {
		f.Available, f.Saw, f.Why = false, "", err.Error()
		f.Get = "user.max_user_namespaces above 0 and, with AppArmor, kernel.apparmor_restrict_unprivileged_userns=0; not needed for root"
	}
	return f
}

// trySimulation checks what `rift sim` needs for a system file.
func trySimulation(ctx context.Context) Finding {
	f := Finding{Name: "simulation", Saw: "ran a program in virtual time", Available: true, Spare: true}
	if err := native.Able(ctx); err != nil {
		f.Available, f.Saw, f.Why = false, "", err.Error() // which says what would help
	}
	return f
}

// tryDocker asks the container engine for its version.
func tryDocker(ctx context.Context) Finding {
	f := Finding{Name: "Docker", Get: runner.StartDocker}
	client, err := harness.DockerEngine(ctx)
	if err != nil {
		f.Why = err.Error()
		return f
	}
	defer client.Close()
	version, err := client.ServerVersion(ctx)
	if err != nil {
		f.Why = err.Error()
		return f
	}
	f.Available, f.Saw, f.Get = true, "version "+version.Version+" is running", ""
	if why, err := harness.Apart(ctx, client); err == nil && why != "" {
		f.Saw += "; rift will run in a container next to the nodes, because " + why
	}
	return f
}
