// Package doctor checks which features a machine has, and tries every kind of fault on a small
// cluster.
package doctor

import (
	"context"
	"errors"
	"runtime"
	"slices"

	"rift/cmd/internal/program/reexec"
	"rift/cmd/internal/setup/faulttrial"
	"rift/harness"
	"rift/internal/base/remote"
	"rift/internal/search/trial/runner"
)

// Clusters lists where faults can be tried.
var Clusters = []string{"all", "docker", "local", harness.SSH}

// ExitMissing is the exit code for a machine that lacks something.
const ExitMissing = 1

// A Doctor examines a machine.
type Doctor struct {
	Runner  runner.Runner
	Command reexec.Command // this command, in case another process must run it
	Show    func(f Finding) error

	findings Findings
}

// report shows a finding, and remembers it.
func (d *Doctor) report(all ...Finding) error {
	for _, f := range all {
		d.findings = append(d.findings, f)
		if err := d.Show(f); err != nil {
			return err
		}
	}
	return nil
}

// Examine checks the machine and the given kind of cluster. Without root, it checks the local
// cluster in a user namespace. After an error, it returns what it has found so far.
func (d *Doctor) Examine(ctx context.Context, cluster string) (Findings, error) {
	var err error
	switch {
	case runtime.GOOS != "linux":
		err = d.report(tryKernel())
	case cluster == harness.SSH:
		err = d.examineHosts(ctx)
	case reexec.Enclosed(ctx): // its parent checks the rest
		err = d.examineHere(ctx, "local")
	default:
		err = d.examine(ctx, cluster)
	}
	if ctx.Err() != nil { // any other error is probably its consequence
		err = harness.ErrInterrupted
	}
	return d.findings, err
}

// examine checks Docker, the local cluster, or both. Of both, a user needs only one.
func (d *Doctor) examine(ctx context.Context, cluster string) error {
	root, docker := harness.LocalAble() == nil, Finding{}
	if cluster != "local" {
		docker = tryDocker(ctx)
	}
	if cluster == "docker" && docker.Available { // only the engine's machine matters
		if done, err := d.nextToNodes(ctx, d.report); done || err != nil {
			return err
		}
	}
	namespaces := tryUserNamespaces(ctx)
	local := cluster != "docker" && (root || namespaces.Available)
	docker.Spare, namespaces.Spare = local, root || docker.Available || cluster == "docker"
	basics := []Finding{namespaces, trySimulation(ctx, namespaces)}
	if cluster != "local" {
		basics = append(basics, docker)
	}
	if err := d.reportMachine(thisMachine, basics); err != nil {
		return err
	}
	switch {
	case local && root:
		if err := d.examineHere(ctx, "local"); err != nil {
			return err
		}
	case local:
		if _, err := d.elsewhere(ctx, "local", d.report); err != nil {
			return err
		}
	case !docker.Available:
		return d.report(tryKernel())
	}
	if !docker.Available || d.findings.nodesIsolated() {
		return nil
	}
	return d.examineDocker(ctx, cluster)
}

// examineDocker tries the faults in Docker, after any local cluster.
func (d *Doctor) examineDocker(ctx context.Context, cluster string) error {
	if cluster == "docker" { // this process can reach the nodes
		return d.examineHere(ctx, "docker")
	}
	done, err := d.nextToNodes(ctx, func(all ...Finding) error {
		return d.report(slices.DeleteFunc(all, func(f Finding) bool { // the local cluster has covered the rest
			return f.Where == thisMachine && (f.Available || f.Spare)
		})...)
	})
	if done || err != nil {
		return err
	}
	return d.examineFaults(ctx, "docker")
}

// examineHere checks the features that faults need, and then the faults, in this process.
func (d *Doctor) examineHere(ctx context.Context, cluster string) error {
	d.Runner.Sweep(ctx)
	features, err := tryFeatures.Call(ctx, nil, remote.None{})
	if err == nil {
		err = d.reportMachine(thisMachine, features)
	}
	if err != nil || d.findings.nodesIsolated() {
		return err
	}
	return d.examineFaults(ctx, cluster)
}

// reportMachine reports the findings of one machine.
func (d *Doctor) reportMachine(name string, findings []Finding) error {
	for i := range findings {
		findings[i].Where = name
	}
	return d.report(findings...)
}

// examineFaults tries every kind of fault on one kind of cluster.
func (d *Doctor) examineFaults(ctx context.Context, cluster string) error {
	r := d.Runner
	r.Cluster = cluster
	var failed error
	err := faulttrial.Each(ctx, r, faulttrial.Wanted{Times: 1}, func(t faulttrial.Trial) {
		failed = errors.Join(failed, d.report(d.findings.explain(findingOf(cluster, t), featureFor(t.Kind))))
	})
	return errors.Join(failed, err)
}
