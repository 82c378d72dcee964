package custom

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rift/harness"
	"rift/harness/custom/web"
	"rift/harness/history"
	"rift/harness/internal/ops"
	"rift/internal/protofile"
	"rift/internal/systemfile"
)

var _ harness.Restorable = (*System)(nil)

// CanRestore reports whether the system file describes backups.
func (s *System) CanRestore() bool { return s.file.Backup != nil }

// Backup runs the steps of the file's backup, and returns the last one's response or output.
func (s *System) Backup(ctx context.Context, n harness.Node, _ history.Test) ([]byte, error) {
	steps := slices.Clone(s.file.Backup.Save)
	if last := &steps[len(steps)-1]; !last.Run.IsZero() {
		last.Run = onlyOutput(last.Run)
	}
	backup, _, err := s.perform(ctx, n, steps, nil)
	switch {
	case err != nil:
		return nil, errors.New(shortened(ops.WithoutOutcome(err)))
	case s.file.Backup.Chunks != "" && steps[len(steps)-1].HTTP.IsCall():
		text, err := web.Text(backup, s.file.Backup.Chunks)
		return protofile.Bytes(text), err
	case s.file.Backup.Chunks != "":
		return web.JoinChunks(backup, s.file.Backup.Chunks)
	}
	return backup, nil
}

// onlyOutput returns a command that prints c's standard error only if c fails, after all else.
func onlyOutput(c systemfile.Command) systemfile.Command {
	wrap := func(script string) string {
		return "exec 3>&1; e=$({ " + script + "\n} 2>&1 >&3) || { c=$?; echo; echo \"$e\"; exit $c; }"
	}
	if c.Script != "" {
		return systemfile.Command{Script: wrap(c.Script)}
	}
	// Arguments are templates, in which $$ is a dollar sign.
	return systemfile.Command{Args: append([]string{shell, "-c", strings.ReplaceAll(wrap(`"$@"`), "$", "$$"), shell}, c.Args...)}
}

// shortened returns an error's text without its middle, which may be part of a backup.
func shortened(text string) string {
	const kept = 200
	if len(text) > 2*kept {
		text = text[:kept/4] + " ... " + text[len(text)-kept:]
	}
	return strings.ToValidUTF8(text, "?")
}

// Restoring tells the system that a new cluster will start from a backup. The file's init runs
// again for it, but not its setup, whose results are in the backup.
func (s *System) Restoring() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.initialized, s.identities = false, make(map[string]string)
}

// LaunchRestored returns the file's restore command for a node that clients talk to, and how to
// start the node afterwards. Nodes of other roles start without data.
func (s *System) LaunchRestored(n harness.Node, all []harness.Node, t history.Test) (script string, l harness.Launch, err error) {
	if l, err = s.Launch(n, all, t); err != nil {
		return "", l, err
	}
	l.FirstAgain = true // as in any new cluster
	if s.role(n, t).Name != s.file.Clients {
		return "", l, nil
	}
	v, err := s.variables(n, all, t)
	if err != nil {
		return "", l, err
	}
	v[systemfile.BackupVariable] = harness.BackupPath(n)
	if script, err = scriptOf(s.file.Backup.Restore, v); err != nil {
		return "", l, fmt.Errorf("backup.restore: %w", err)
	}
	return script, l, nil
}
