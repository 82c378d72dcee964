package setupcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"rift/cmd/internal/command"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/harness/sim/native"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
)

// checkOption is the option with which a simulated test checks its client instead of running. No
// system file can declare it. Its value is the timeout of each operation.
const checkOption = "client check"

// checkFile is the file in the run directory to which the simulated harness writes a checkResult.
const checkFile = "client-check.json"

// A checkResult is what a check of a client has printed, and its exit code.
type checkResult struct {
	Out, Err string
	Exit     int
}

// checkInSimulation checks the client against simulated nodes.
func (a app) checkInSimulation(ctx context.Context, o clientFlags) (err error) {
	if err := o.test.FillForSimulation(); err != nil {
		return err
	}
	if err := a.ReachSimulation(ctx, o.test.Engine); err != nil {
		return err
	}
	spec, err := runspec.New(o.test)
	if err != nil {
		return err
	}
	options := map[string]string{checkOption: o.test.OpTimeout.String()}
	maps.Copy(options, spec.Test.Options)
	spec.Test.Options = options
	dir, err := runner.ScratchDir()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	fmt.Fprintf(a.Err, "starting %s of %s (%s)\n", plural.Count(spec.Test.Nodes, "node"), spec.System.Name(), history.Simulated)
	_, failed := a.Runner(history.Simulated, "").Quiet().Try(ctx, spec, sim.Spec{Dir: dir})
	var result checkResult
	text, err := os.ReadFile(filepath.Join(dir, checkFile))
	if err != nil && failed != nil { // once the check is done, it does not matter that there is no history
		return failed
	}
	if err := errors.Join(err, json.Unmarshal(text, &result)); err != nil {
		return fmt.Errorf("read the result of the simulated check: %w", err)
	}
	fmt.Fprint(a.Out, shell.Advice(result.Out))
	fmt.Fprint(a.Err, result.Err)
	a.Exit = result.Exit
	return nil
}

// Guest is [runner.Guest], unless the simulation was started by rift client. It then checks the
// client.
func Guest(ctx context.Context) {
	var g runspec.Guest
	input, _ := os.ReadFile(native.InputFile) // runner.Guest reports a missing or invalid input
	if json.Unmarshal(input, &g) != nil || g.Test.Options[checkOption] == "" {
		runner.Guest(ctx)
	} else if err := checkAsGuest(ctx, g); err != nil {
		native.Fail(err)
	}
}

// checkAsGuest starts the simulated nodes, checks the client, and saves the result.
func checkAsGuest(ctx context.Context, g runspec.Guest) error {
	timeout, err := time.ParseDuration(g.Test.Options[checkOption])
	if err != nil {
		return err
	}
	delete(g.Test.Options, checkOption)
	s, err := g.Spec()
	if err != nil {
		return err
	}
	shell.Forget() // the host knows what the user has typed
	var out, errs strings.Builder
	a := app{&command.App{Out: &out, Err: &errs}}
	scratch := harness.Spec{Test: s.Test, System: s.System, Hosts: native.Hosts(), Tag: "sim", Dir: native.RunDir, Log: slog.New(slog.DiscardHandler)}
	if err := a.useCluster(ctx, scratch, clientFlags{check: true, test: runspec.Options{OpTimeout: timeout}}); err != nil {
		return err
	}
	return history.WriteJSON(filepath.Join(native.RunDir, checkFile), checkResult{out.String(), errs.String(), a.Exit})
}
