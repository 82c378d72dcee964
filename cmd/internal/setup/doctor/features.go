package doctor

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"

	"rift/cmd/internal/program/emulator"
	"rift/cmd/internal/program/reexec"
	"rift/harness"
	"rift/harness/machine"
	"rift/harness/sim/native"
	"rift/internal/base/host/remedy"
	"rift/internal/base/host/userns"
	"rift/internal/base/remote"
)

// thisMachine is the Where of this machine's features.
const thisMachine = "machine"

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
		all = append(all, tryFeature(feature, machine.Trial{Tag: owner.Tag, Dir: dir}, reexec.Enclosed(ctx)))
	}
	if harness.LocalAble() == nil { // the check needs network namespaces
		all = append(all, tryForwarding(ctx, owner.Tag))
	}
	return all, nil
})

func tryFeature(feature machine.Feature, t machine.Trial, rootless bool) Finding {
	saw, err := feature.Try(t)
	f := Finding{Name: feature.Name, Spare: feature.Spare, Available: true, Saw: saw}
	if err != nil {
		f.fail(err, remedyFor(feature, rootless))
	}
	return f
}

// tryKernel checks the only feature that needs no permission.
func tryKernel() Finding {
	f := tryFeature(machine.Features[0], machine.Trial{}, false)
	f.Where = thisMachine
	return f
}

// tryForwarding tries whether nodes on a bridge reach each other through the machine's firewall.
func tryForwarding(ctx context.Context, tag string) Finding {
	f := Finding{Name: forwarding, Saw: "two hosts on a bridge reached each other", Available: true}
	if err := harness.TryForwarding(ctx, tag); err != nil {
		f.fail(err, remedy.Remedy{Text: "follow the advice above; no fault can be tried until nodes can reach each other"})
	}
	return f
}

// tryUserNamespaces checks what the simulation needs, and a local cluster without root.
func tryUserNamespaces(ctx context.Context) Finding {
	f := Finding{Name: "user namespaces", Saw: "started rift in one", Available: true}
	if _, err := reexec.FindEnclosure(ctx); err != nil {
		f.fail(err, cmp.Or(userns.Remedy(), remedy.Remedy{Text: userns.Unconfine}))
	}
	return f
}

// trySimulation checks what `rift sim` needs for a system file.
func trySimulation(ctx context.Context, namespaces Finding) Finding {
	f := Finding{Name: "simulation", Saw: "ran a program in virtual time", Available: true, Spare: true}
	_, noEmulator := emulator.Find()
	if err := native.Able(ctx); errors.Is(err, native.ErrUnavailable) && noEmulator == nil {
		f.Saw = "found QEMU and a kernel, so it runs on an emulated machine, which is slow"
	} else if err != nil {
		f.fail(err, remedy.Remedy{}) // the error says what would help
	}
	if !f.Available && !namespaces.Available && runtime.GOARCH == "amd64" {
		f.Cause = namespaces.Name
	}
	return f
}

// tryDocker asks the container engine for its version.
func tryDocker(ctx context.Context) Finding {
	f := Finding{Name: "Docker"}
	client, err := harness.DockerEngine(ctx)
	if err != nil {
		f.fail(err, findEngine(err).remedy())
		return f
	}
	defer client.Close()
	version, err := client.ServerVersion(ctx)
	if err != nil {
		f.fail(err, remedy.Remedy{Text: "restart Docker"})
		return f
	}
	f.Available, f.Saw = true, "version "+version.Version+" is running"
	if why, err := harness.Apart(ctx, client); err == nil && why != "" {
		f.Saw += "; rift will run in a container next to the nodes, because " + why
	}
	return f
}
