package doctor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"rift/harness"
)

// ErrReported means that another process could not finish, and has printed why.
var ErrReported = errors.New("could not finish examining the machine")

// elsewhere examines a cluster in another process if this one cannot reach its nodes, and reports
// whether it did. It passes that process's findings to report.
func (d *Doctor) elsewhere(ctx context.Context, cluster string, report func(...Finding) error) (done bool, err error) {
	r, w := io.Pipe()
	read := make(chan error, 1)
	go func() {
		read <- readFindings(r, report)
		_, _ = io.Copy(io.Discard, r) // so that the process can finish
	}()
	c := d.Command
	c.Args, c.Out, c.Output = slices.Concat(c.Args, []string{"--json"}), io.Discard, w
	exit, done, err := c.Do(ctx, cluster)
	w.Close()
	if err == nil && exit > ExitMissing {
		err = ErrReported
	}
	return done, errors.Join(err, <-read)
}

func readFindings(r io.Reader, report func(...Finding) error) error {
	for lines := json.NewDecoder(r); lines.More(); {
		var f Finding
		if err := lines.Decode(&f); err != nil {
			return fmt.Errorf("read the findings of another process: %w", err)
		}
		if err := report(f); err != nil {
			return err
		}
	}
	return nil
}

// nextToNodes examines Docker from a container next to the nodes if this process cannot inject
// faults into them, and reports whether it did.
func (d *Doctor) nextToNodes(ctx context.Context, report func(...Finding) error) (done bool, err error) {
	done, err = d.elsewhere(ctx, "docker", report)
	if errors.Is(err, harness.ErrNoAgent) {
		return true, report(Finding{Where: "docker", Name: "reach of faults", Why: err.Error()})
	}
	return done, err
}
