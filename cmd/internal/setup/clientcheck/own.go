package clientcheck

import (
	"errors"
	"fmt"
	"slices"

	"rift/harness"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/workloads"
)

// A Binder fills in the arguments that an operation takes from earlier ones. It returns false if
// there are none yet.
type Binder interface {
	Bind(op gen.Op) (gen.Op, bool)
}

// Examples returns a request for each of a system file's own operations. One that takes arguments
// from another comes after it.
func Examples(all []history.OwnOperation) (examples []gen.Op) {
	has := func(name string) bool {
		return slices.ContainsFunc(examples, func(op gen.Op) bool { return op.F == name })
	}
	waits := func(a history.Argument) bool { return a.Kind == history.ArgumentEarlier && !has(a.Operation) }
	for round := range all {
		for n, o := range all {
			if !has(o.Name) && (!slices.ContainsFunc(o.Arguments, waits) || round == len(all)-1) {
				examples = append(examples, gen.Op{F: o.Name, Value: workloads.OwnArguments(o, int64(n), n)})
			}
		}
	}
	return examples
}

// tryOwn sends each of the file's own operations. The system may have a reason to refuse some.
func (t *trial) tryOwn() (all []Result) {
	refused := 0
	for _, example := range Examples(t.Own) {
		op, bound := t.Binder.Bind(example)
		if !bound {
			all = append(all, Result{What: op.F + " can be sent", Wrong: errors.New("no earlier operation has succeeded with the value that it needs")})
			continue
		}
		t.calls = nil
		s := step{f: op.F, value: string(op.Value)}
		switch got, err := t.call(s); {
		case err == nil && got == nil:
			all = append(all, Result{What: s.String() + " is acknowledged"})
		case err == nil:
			all = append(all, Result{What: fmt.Sprintf("%s returns %.60q", s, got)})
		case errors.Is(err, harness.ErrDidNotHappen):
			all, refused = append(all, Result{What: fmt.Sprintf("%s is refused with %.200q", s, err)}), refused+1
		default:
			all = append(all, Result{What: op.F + " succeeds or is refused", Wrong: &outcomeError{s.String(), err, "ok"}, Calls: t.calls})
		}
	}
	if refused > 0 && refused == len(all) {
		all = append(all, Result{What: "an operation succeeds", Wrong: errors.New("all were refused"), Calls: t.calls})
	}
	return all
}

// tryChecks tries the file's own checks. It is called after tryOwn, so that they find some data.
func (t *trial) tryChecks() (all []Result) {
	if t.TryChecks != nil {
		t.TryChecks(func(name string, err error) {
			all = append(all, Result{What: "the check " + name + " works", Wrong: err})
		})
	}
	return all
}
