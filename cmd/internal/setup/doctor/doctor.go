// Package doctor checks which features a machine has, and tries every kind of fault on a small
// cluster.
package doctor

import (
	"context"
	"errors"

	"rift/cmd/internal/program/reexec"
	"rift/cmd/internal/run/runner"
	"rift/cmd/internal/setup/faulttrial"
	"rift/harness"
	"rift/internal/remote"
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

	exit          int
	nodesIsolated bool // nodes cannot reach each other, so no fault can be tried
}

// report shows a finding, and remembers if something is missing.
func (d *Doctor) report(f Finding) error {
	if !f.Available && !f.Spare {
		d.exit = ExitMissing
	}
	return d.Show(f)
}

// Examine checks the machine and the given kind of cluster, and returns the exit code. Without
// root, it checks the local cluster in a user namespace.
func (d *Doctor) Examine(ctx context.Context, cluster string) (exit int, err error) {
	err = d.examine(ctx, cluster)
	return d.exit, err
}

func (d *Doctor) examine(ctx context.Context, cluster string) error {
	if cluster == harness.SSH {
		return d.examineHosts(ctx)
	}
	if cluster == "docker" { // only the engine's machine matters
		if done, err := d.nextToNodes(ctx); done || err != nil {
			return err
		}
	}
	rootless := cluster != "docker" && harness.LocalAble() != nil
	if !rootless || cluster == "all" {
		d.Runner.Sweep(ctx)
		if err := d.examineMachine(ctx, cluster); err != nil {
			return err
		}
		if d.nodesIsolated {
			return nil
		}
	}
	if cluster != "local" {
		done, err := d.nextToNodes(ctx)
		if err == nil && !done {
			err = d.examineFaults(ctx, "docker")
		}
		if err != nil {
			return err
		}
	}
	switch {
	case cluster == "docker":
		return nil
	case rootless:
		_, err := d.elsewhere(ctx, "local")
		return err
	}
	return d.examineFaults(ctx, "local")
}

// elsewhere examines a cluster in another process if this one cannot reach its nodes, and reports
// whether it did.
func (d *Doctor) elsewhere(ctx context.Context, cluster string) (done bool, err error) {
	exit, done, err := d.Command.Do(ctx, cluster)
	d.exit = max(d.exit, exit)
	return done, err
}

// nextToNodes examines Docker from a container next to the nodes if this process cannot inject
// faults into them, and reports whether it did.
func (d *Doctor) nextToNodes(ctx context.Context) (done bool, err error) {
	done, err = d.elsewhere(ctx, "docker")
	if errors.Is(err, harness.ErrNoAgent) {
		return true, d.report(Finding{Where: "docker", Name: "reach of faults", Why: err.Error()})
	}
	return done, err
}

// examineMachine checks the machine's features, and Docker unless the cluster is local.
func (d *Doctor) examineMachine(ctx context.Context, cluster string) error {
	findings, err := tryFeatures.Call(ctx, nil, remote.None{})
	if err != nil {
		return err
	}
	findings = append(findings, tryUserNamespaces(ctx), trySimulation(ctx))
	if cluster != "local" {
		findings = append(findings, tryDocker(ctx))
	}
	return d.reportMachine("machine", findings)
}

// reportMachine reports the findings of one machine.
func (d *Doctor) reportMachine(name string, findings []Finding) error {
	for _, f := range findings {
		f.Where = name
		if !f.Available && (f.Name == forwarding || f.Name == agent) {
			d.nodesIsolated = true
		}
		if err := d.report(f); err != nil {
			return err
		}
	}
	return nil
}

// examineFaults tries every kind of fault on one kind of cluster.
func (d *Doctor) examineFaults(ctx context.Context, cluster string) error {
	r := d.Runner
	r.Cluster = cluster
	var failed error
	err := faulttrial.Each(ctx, r, faulttrial.Wanted{Times: 1}, func(t faulttrial.Trial) {
		failed = errors.Join(failed, d.report(findingOf(cluster, t)))
	})
	return errors.Join(failed, err)
}
