package runner

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"

	"rift/harness"
	"rift/harness/sim/native"
	"rift/internal/harness/runspec"
)

// GuestWord is the first argument with which rift is the harness inside a simulation of unmodified
// programs. It then calls [Guest].
const GuestWord = "simulated-harness"

// Guest runs the test that the simulation has given to this process.
func Guest(ctx context.Context) {
	err := runGuest(ctx)
	if err != nil && !errors.Is(err, harness.ErrInterrupted) && !errors.Is(err, harness.ErrNotHealed) {
		native.Fail(err) // otherwise the phases record why the run stopped
	}
}

func runGuest(ctx context.Context) error {
	var g runspec.Guest
	if err := readJSON(native.InputFile, &g); err != nil {
		return err
	}
	s, err := g.Spec()
	if err != nil {
		return err
	}
	if g.Creates {
		return native.SaveDisk(ctx, func(n harness.Node) (harness.Launch, error) { return s.System.Launch(n, []harness.Node{n}, s.Test) })
	}
	return harness.Run(ctx, harness.Spec{
		Test: s.Test, Plan: g.Plan, Main: s.Main(), Final: s.Final(), System: s.System, Hosts: native.Hosts(),
		Tag: "sim", Dir: native.RunDir, Log: slog.New(slog.DiscardHandler), Known: s.Test.KnownPoints,
	})
}

func readJSON(path string, v any) error {
	b, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(b, v)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}
