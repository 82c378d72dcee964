package own

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	starlarkjson "go.starlark.net/lib/json"
	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"rift/checker/linear"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/cli/nearest"
	"rift/internal/base/lists"
)

// Limits of a model.
const (
	maxCallSteps  = 1_000_000 // of the interpreter, in one call
	maxRemembered = 1 << 18   // results of calls
	// A step of the search may call the interpreter, which costs far more than a built-in model.
	searchSteps = linear.DefaultSteps / 20
)

// A model is a sequential specification in Starlark. It has a function for each operation that it
// covers, which takes the state and the arguments, changes the state, and returns the result.
type model struct {
	functions map[string]function // by operation, with _ for -

	mu         sync.Mutex
	remembered map[invocation]effect
	failure    error // the first that a function has raised
}

type function struct {
	starlark.Callable
	returns bool // it has a result, which the system's must equal
	pure    bool // it certainly leaves the state as it is
}

// An invocation is a call of a function. Its state and arguments are JSON, as are those of its
// effect.
type (
	invocation struct{ f, state, arguments string }
	effect     struct{ state, result string }
)

func functionName(operation string) string { return strings.ReplaceAll(operation, "-", "_") }

func newThread() *starlark.Thread {
	t := &starlark.Thread{Print: func(*starlark.Thread, string) {}}
	t.SetMaxExecutionSteps(maxCallSteps)
	return t
}

func loadModel(c history.Check) (*model, error) {
	options := &syntax.FileOptions{Set: true}
	file, err := options.Parse("model", c.Model, 0)
	if err != nil {
		return nil, err
	}
	globals, err := starlark.ExecFileOptions(options, newThread(), "model", c.Model, nil)
	if err != nil {
		return nil, err
	}
	m := &model{functions: make(map[string]function), remembered: make(map[invocation]effect)}
	for _, s := range file.Stmts {
		def, ok := s.(*syntax.DefStmt)
		if !ok || strings.HasPrefix(def.Name.Name, "_") {
			continue
		}
		if len(def.Params) != 2 {
			return nil, fmt.Errorf("%s: %s must take two parameters, the state and the arguments; start the name of a helper with _", def.Def, def.Name.Name)
		}
		m.functions[def.Name.Name] = describe(def, globals[def.Name.Name].(starlark.Callable))
	}
	return m, nil
}

// harmless lists the built-in functions and methods that change none of their arguments.
var harmless = strings.Fields("get keys values items len list dict str int min max all any bool range")

// describe finds out from a function's source whether it has a result, and may change the state.
func describe(def *syntax.DefStmt, c starlark.Callable) function {
	f := function{Callable: c, pure: true}
	syntax.Walk(def, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.ReturnStmt:
			f.returns = f.returns || n.Result != nil
		case *syntax.AssignStmt:
			_, toVariable := n.LHS.(*syntax.Ident)
			f.pure = f.pure && toVariable && n.Op == syntax.EQ
		case *syntax.CallExpr:
			name, _ := n.Fn.(*syntax.Ident)
			if method, ok := n.Fn.(*syntax.DotExpr); ok {
				name = method.Name
			}
			f.pure = f.pure && name != nil && slices.Contains(harmless, name.Name)
		}
		return true
	})
	return f
}

// fits returns an error unless each function belongs to an operation, and one has a result.
func (m *model) fits(operations []string) error {
	names := lists.Map(operations, functionName)
	returns := false
	for _, name := range slices.Sorted(maps.Keys(m.functions)) {
		if returns = returns || m.functions[name].returns; !slices.Contains(names, name) {
			return fmt.Errorf("no operation is named like the function %s%s", name, nearest.Hint(name, names))
		}
	}
	if !returns {
		return errors.New("no function returns a result, so any history would be valid")
	}
	return nil
}

// apply returns the effect of a call. It records an error, and then accepts any result.
func (m *model) apply(in invocation) (e effect, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if e, ok = m.remembered[in]; ok || m.failure != nil {
		return e, ok
	}
	if e, m.failure = m.call(in); m.failure != nil {
		m.failure = fmt.Errorf("%s(%.100s, %.100s): %w", in.f, in.state, in.arguments, m.failure)
		return e, false
	}
	if len(m.remembered) >= maxRemembered {
		clear(m.remembered)
	}
	m.remembered[in] = e
	return e, true
}

func (m *model) call(in invocation) (e effect, err error) {
	t := newThread()
	call := func(f starlark.Value, args ...starlark.Value) starlark.Value {
		var result starlark.Value
		if err == nil {
			result, err = starlark.Call(t, f, args, nil)
		}
		return result
	}
	decode, encode := starlarkjson.Module.Members["decode"], starlarkjson.Module.Members["encode"]
	state := call(decode, starlark.String(in.state))
	result := call(m.functions[in.f].Callable, state, call(decode, starlark.String(in.arguments)))
	if err == nil {
		err = checkKeys(state)
	}
	state, result = call(encode, state), call(encode, result)
	if err != nil {
		return e, err
	}
	return effect{string(state.(starlark.String)), string(history.Canonical([]byte(result.(starlark.String))))}, nil
}

// checkKeys returns advice if the state has a key that JSON cannot hold.
func checkKeys(state starlark.Value) error {
	for _, key := range state.(*starlark.Dict).Keys() {
		if _, ok := key.(starlark.String); !ok {
			return fmt.Errorf("the state's keys must be strings; use str(%s)", key)
		}
	}
	return nil
}

// linear returns the model for the search.
func (m *model) linear(name string) linear.Model {
	return linear.Model{
		Name: name, Doc: "Operations behave as the model " + name + " says.", Init: "{}",
		Decode: func(o history.Operation) (linear.Call, error) {
			f := m.functions[functionName(o.F)]
			c := linear.Call{F: o.F, In: "{}", Out: "null", Pure: f.pure || f.Callable == nil}
			if len(o.Input) > 0 {
				c.In = string(o.Input)
			}
			if len(o.Output) > 0 {
				c.Out = string(history.Canonical(o.Output))
			}
			return c, nil
		},
		Step: func(state any, c linear.Call) (any, bool) {
			f := functionName(c.F)
			e, ok := m.apply(invocation{f, state.(string), c.In.(string)})
			if !ok {
				return state, true
			}
			return e.state, c.Pending || !m.functions[f].returns || c.Out == e.result
		},
		Describe: func(state any) string { return "the state is " + state.(string) },
	}
}

// checkModel checks that the operations which the model covers are linearizable.
func (c Invariant) checkModel(ctx context.Context, h history.History) (r verdict.Result) {
	m, err := loadModel(c.Spec)
	if err == nil {
		r = linear.Linearizable{Model: m.linear(c.Spec.Name), Steps: searchSteps}.Check(ctx, m.project(h, c.Spec.Argument))
		err = m.failure
	}
	if err != nil {
		r = verdict.Result{Summary: fmt.Sprintf("The model %s has an error: %v.", c.Spec.Name, err), Advice: "Correct the model."}
	}
	r.Checker, r.Category = c.Name(), "" // the checks of a system file fail independently
	return r
}

// project returns a history in which an argument is each operation's key. The operations that the
// model does not cover count as failed, so that all keep their indexes.
func (m *model) project(h history.History, key string) history.History {
	h = slices.Clone(h)
	keys := make(map[int]string) // of each process's pending operation
	for i := range h {
		op := &h[i]
		if op.Nemesis() {
			continue
		}
		if _, covered := m.functions[functionName(op.F)]; !covered && op.Type != history.Invoke || op.Type == history.Fail {
			op.Type, op.Error = history.Fail, "not part of the model"
		}
		var arguments map[string]json.RawMessage
		if op.Type == history.Invoke {
			_ = json.Unmarshal(op.Value, &arguments) // or it has none
			keys[op.Process] = text(arguments[key])
		}
		op.Key = keys[op.Process]
	}
	return h
}
