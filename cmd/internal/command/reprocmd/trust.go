package reprocmd

import (
	"context"
	"fmt"
	"io"
	"os"

	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/search/replay"
	"rift/internal/search/trial/runspec"
)

// load reads a run in order to repeat it. If the run comes from elsewhere, it says what will be
// executed, and asks for permission unless the simulation confines all of that.
func (a app) load(ctx context.Context, dir string, o repeatFlags) (*history.Run, runspec.Spec, error) {
	run, spec, err := runspec.LoadSame(dir, o.program)
	if lacks := replay.Lacks(spec.Test); lacks != "" {
		fmt.Fprintln(a.Err, "rift: note:", lacks)
	}
	if err != nil || o.trust || runspec.MadeHere(run) {
		return run, spec, err
	}
	var user io.Reader
	if terminal.Is(os.Stdin) {
		user = os.Stdin
	}
	if err := a.Consent(ctx, run, spec, o.program, user); err != nil {
		return nil, spec, err
	}
	return run, spec, nil
}
