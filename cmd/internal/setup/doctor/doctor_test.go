package doctor

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/setup/faulttrial"
	"rift/harness"
	"rift/harness/machine"
	"rift/nemesis"
)

func TestAnInterruptedExaminationBlamesNothingElse(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	d := Doctor{Show: func(Finding) error { return ctx.Err() }}
	if _, err := d.Examine(ctx, "local"); !errors.Is(err, harness.ErrInterrupted) {
		t.Errorf("got %v", err)
	}
}

func TestEachCauseIsListedOnce(t *testing.T) {
	all := Findings{
		{Where: thisMachine, Name: "kernel", Available: true, Saw: "Linux"},
		{Where: thisMachine, Name: "Docker", Spare: true, Why: "no socket", Get: "install Docker"},
		{Where: "local", Name: "kill", Available: true},
	}
	if all.Exit() != 0 {
		t.Error("an optional feature decides the exit code")
	}
	all = append(all, Finding{Where: thisMachine, Name: cgroups, Why: "no cpu", Get: "delegate it", Command: "sudo true"})
	for _, k := range nemesis.Kinds {
		trial := faulttrial.Trial{Kind: k, System: "echo", Trial: harness.Trial{Err: errors.New("no " + k.Name)}}
		switch k.Name {
		case "cpu", "memory", "pause":
		case "power", "disk-full":
			trial.System, trial.Err = "", errors.New("no cluster")
		default:
			continue
		}
		all = append(all, all.explain(findingOf("local", trial), featureFor(k)))
	}
	const want = `
✗ machine  cgroups                  no cpu
  Also unavailable for this reason: cpu, memory.
  To enable it, delegate it:
    sudo true

✗ local    pause                    no pause
  It needs permission to signal the nodes' processes.

✗ local    power                    no cluster
  Also unavailable for this reason: disk-full.

– machine  Docker                   optional: no socket
  To enable it, install Docker.
`
	if got := all.Summary(); got != "1 of 6 faults work with --cluster local." {
		t.Errorf("the summary is %q", got)
	}
	var out strings.Builder
	if err := all.PrintProblems(&out); err != nil || out.String() != want || all.Exit() != ExitMissing {
		t.Errorf("exit code %d, %v\n%s", all.Exit(), err, &out)
	}
}

func TestFaultsNeedFeaturesThatExist(t *testing.T) {
	for _, k := range nemesis.Kinds {
		if name := featureFor(k); name != "" && !slices.ContainsFunc(machine.Features, func(f machine.Feature) bool { return f.Name == name }) {
			t.Errorf("%s needs the unknown feature %q", k.Name, name)
		}
	}
	for name := range needs {
		if !isFault(name) {
			t.Errorf("there is no fault %s", name)
		}
	}
}

func TestRemediesFitTheirCause(t *testing.T) {
	const session = "0::/user.slice/user-0.slice/session-1.scope\n"
	for i, c := range [][2]string{
		{fuseRemedy(nil, false).Text, ""}, // its mode is not the cause
		{fuseRemedy(fs.ErrPermission, false).Command, "chmod"},
		{fuseRemedy(fs.ErrNotExist, false).Command, "modprobe"},
		{fuseRemedy(fs.ErrNotExist, true).Text, "--device"},
		{cgroupRemedy(session, true, true).Command, "Delegate=cpu"},
		{cgroupRemedy(session, false, true).Text, "log in"},
		{cgroupRemedy("4:memory:/user.slice/\n"+session, false, true).Command, ""},
		{engine{socket: fs.ErrNotExist}.remedy().Text, "install"},
		{engine{socket: fs.ErrNotExist, installed: true}.remedy().Command, "start docker"},
		{engine{socket: fs.ErrPermission, installed: true}.remedy().Command, "usermod"},
		{engine{named: true, installed: true}.remedy().Text, "DOCKER_HOST"},
	} {
		if got, want := c[0], c[1]; !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("case %d: got %q, want %q", i, got, want)
		}
	}
}
