package command

import (
	"context"
	"errors"
	"fmt"

	"rift/cmd/internal/program/emulator"
	"rift/harness/history"
	"rift/harness/sim/native"
)

// ErrEmulated means that the whole command has run on an emulated machine, and that [App.Exit] has
// its exit code. The caller must return it, and do nothing else.
var ErrEmulated = errors.New("the command has run on an emulated machine")

// ReachSimulation runs the whole command on an emulated machine if it needs the native engine, this
// machine does not allow that, and an emulator is installed. It then returns [ErrEmulated].
func (a *App) ReachSimulation(ctx context.Context, engine string) error {
	if engine != history.Native {
		return nil
	}
	m, missing := emulator.Find()
	if missing != nil {
		return nil // the first run says what is wrong, if anything is
	}
	refused := native.Able(ctx)
	if !errors.Is(refused, native.ErrUnavailable) {
		return nil
	}
	fmt.Fprintf(a.Err, "rift: %v\nrift: until then, this runs on a machine that QEMU emulates, which is more than ten times slower\n", refused)
	var err error
	if a.Exit, err = m.Run(ctx, a.Args, a.Out, a.Err); err != nil {
		return err
	}
	return ErrEmulated
}
