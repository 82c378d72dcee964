package custom

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"rift/harness"
	"rift/harness/custom/web"
	"rift/harness/internal/ops"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
	"rift/nemesis"
)

// A querier is a driver that can send a statement in the store's own language to one node.
type querier interface {
	Query(ctx context.Context, n harness.Node, statement string) ([]byte, error)
}

// checkPaths checks the JSON paths in the file's admin operations and changes of members.
func checkPaths(f systemfile.File) (err error) {
	check := func(field string, paths ...string) {
		for _, path := range paths {
			if wrong := web.CheckPath(path); wrong != nil {
				err = errors.Join(err, fmt.Errorf("%s: %w", field, wrong))
			}
		}
	}
	request := func(field string, q systemfile.Request, paths ...string) {
		check(field, slices.Concat(paths, q.Error, []string{q.Value})...)
		if wrong := web.CheckCall(f, q, paths...); wrong != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", field, wrong))
		}
	}
	all := f.Procedures()
	for _, field := range slices.Sorted(maps.Keys(all)) {
		for _, step := range all[field] {
			request(field, step.HTTP, slices.Sorted(maps.Values(step.Save))...)
		}
	}
	for _, o := range f.Operations {
		request("operations."+o.Name, o.HTTP)
	}
	for _, c := range f.Checks {
		request("checks."+c.Name, c.HTTP)
	}
	if b := f.Backup; b != nil {
		check("backup.chunks", b.Chunks)
	}
	if m := f.Members; m != nil {
		learner, _ := learnerTest(m.List)
		check("members.list", m.List.Each, m.List.ID, m.List.Node, learner)
	}
	return err
}

// Administer runs one of the file's admin operations on a node.
func (s *System) Administer(ctx context.Context, operation string, n harness.Node) error {
	i := slices.IndexFunc(s.file.Admin, func(o systemfile.Operation) bool { return o.Name == operation })
	if i < 0 {
		return fmt.Errorf("unknown admin operation %s for system %s", operation, s.Name())
	}
	o := s.file.Admin[i]
	_, last, err := s.perform(ctx, n, o.Steps, nil)
	if err == nil {
		return nil
	}
	text := ops.WithoutOutcome(err)
	if refused, _ := regexp.MatchString(o.Refused, text); refused && o.Refused != "" && last {
		return fmt.Errorf("%w: %s", nemesis.ErrRejected, text)
	}
	if errors.Is(err, harness.ErrDidNotHappen) {
		return marked{text, nemesis.ErrNotSent}
	}
	return err
}

// marked is an error that wraps a sentinel without showing it.
type marked struct {
	text string
	mark error
}

func (e marked) Error() string { return e.text }
func (e marked) Unwrap() error { return e.mark }

// perform runs steps on a node, with extra variables, and returns the last response. If a step
// fails, last reports whether it was the last one. Only then may the operation have happened.
func (s *System) perform(ctx context.Context, n harness.Node, steps []systemfile.Step, extra map[string]string) (response []byte, last bool, err error) {
	r := s.now()
	v, err := s.variables(n, r.all, r.test)
	if err != nil {
		return nil, false, ops.ChangedNothing(err)
	}
	maps.Copy(v, extra)
	for i, step := range steps {
		response, err = s.step(ctx, n, step, v)
		if last = i == len(steps)-1; err == nil && !last {
			err = save(v, step.Save, response)
		}
		if err != nil && len(steps) > 1 {
			err = fmt.Errorf("step %d: %w", i+1, err)
		}
		if err != nil {
			return nil, last, err
		}
	}
	return response, true, nil
}

// save sets variables to the values at their paths in a response.
func save(variables, paths map[string]string, response []byte) (err error) {
	for _, name := range slices.Sorted(maps.Keys(paths)) {
		if variables[name], err = web.Text(response, paths[name]); err != nil {
			return fmt.Errorf("save %s: %w", name, err)
		}
	}
	return nil
}

// step sends one request or runs one command, and returns the response or the output.
func (s *System) step(ctx context.Context, n harness.Node, step systemfile.Step, v map[string]string) ([]byte, error) {
	switch {
	case step.Query != "":
		statement, err := systemfile.Expand(step.Query, v)
		d, ok := s.driver.(querier)
		if err != nil || !ok {
			return nil, ops.ChangedNothing(errors.Join(err, errors.ErrUnsupported))
		}
		return d.Query(ctx, n, statement)
	case step.Run.IsZero():
		return web.Admin{File: s.file, Nodes: s.directory()}.Send(ctx, n, step.HTTP, v)
	}
	args, err := argumentsOf(step.Run, v)
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	return s.now().hosts.Exec(ctx, n.Name, args, environment(v))
}

// adminKinds returns the names of the admin operations that a store must survive.
func (s *System) adminKinds() []string {
	return lists.Map(s.file.Admin, func(o systemfile.Operation) string { return o.Name })
}

var _ harness.Snapshotter = (*System)(nil)

// snapshot returns the admin operation that kill-snapshot requests: the one that has unfinished
// files, or else the one called snapshot. It returns the zero Operation if there is neither.
func (s *System) snapshot() (named systemfile.Operation) {
	for _, o := range s.file.Admin {
		if o.Unfinished != "" {
			return o
		}
		if o.Name == "snapshot" && o.Refused == "" {
			named = o
		}
	}
	return named
}

// Snapshot runs the admin operation that writes a snapshot.
func (s *System) Snapshot(ctx context.Context, n harness.Node) error {
	return s.Administer(ctx, s.snapshot().Name, n)
}

// Unfinished returns the pattern of its unfinished files, or "" if no operation has any.
func (s *System) Unfinished() string { return s.snapshot().Unfinished }
