package doctor

import (
	"cmp"
	"context"
	"io"

	"rift/harness"
	"rift/internal/base/remote"
	"rift/internal/base/remote/sshconn"
)

// examineHosts tries the features of each machine of --hosts, and then all faults across them.
func (d *Doctor) examineHosts(ctx context.Context) error {
	if done, err := d.elsewhere(ctx, harness.SSH, d.report); done || err != nil {
		return err
	}
	for _, name := range d.Runner.Hosts {
		findings, err := tryHost(ctx, name)
		if ctx.Err() != nil {
			return harness.ErrInterrupted
		}
		f := Finding{Name: agent, Available: true, Saw: "connected"}
		if err != nil {
			f = Finding{Name: agent, Why: err.Error(), Get: "set up a login without a password prompt, as root or with sudo; see docs/guides/machines.md"}
		}
		if err := d.reportMachine(name, append([]Finding{f}, findings...)); err != nil {
			return err
		}
	}
	if d.findings.nodesIsolated() {
		return nil
	}
	d.Runner.Progress = io.Discard
	return d.examineFaults(ctx, harness.SSH)
}

func tryHost(ctx context.Context, name string) (findings []Finding, err error) {
	a, err := sshconn.Connect(ctx, name)
	if err != nil {
		return nil, err
	}
	defer func() { err = cmp.Or(err, a.Close()) }()
	if findings, err = tryFeatures.Call(ctx, a.Machine, remote.None{}); err != nil {
		return nil, err
	}
	docker, err := tryHostsDocker.Call(ctx, a.Machine, remote.None{})
	if err != nil {
		return findings, err
	}
	return append(findings, docker), nil
}

var tryHostsDocker = remote.NewFunc("doctor.docker", func(ctx context.Context, _ remote.None) (Finding, error) {
	f := tryDocker(ctx)
	f.Spare = true
	return f, nil
})
