package custom

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/harness"
	"rift/harness/custom/process"
	"rift/harness/custom/sql"
	"rift/harness/custom/web"
	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/internal/ops"
	"rift/internal/base/lists"
	"rift/internal/history/exchange"
	"rift/internal/systemfile"
)

// An actor performs the actions of the file's own operations, or of one of its checks. It keeps a
// connection to each role that it has used.
type actor struct {
	*System
	test  history.Test
	home  harness.Node // of the role that clients connect to
	check bool         // it belongs to a check
	input io.Reader    // for the next command; may be nil

	web     map[string]*web.Own // by role
	sql     map[string]*sql.Own
	program harness.Client // nil until it is needed
}

// close closes its connections. It may be used again.
func (a *actor) close() (err error) {
	for _, role := range slices.Sorted(maps.Keys(a.web)) {
		err = errors.Join(err, a.web[role].Close())
	}
	for _, role := range slices.Sorted(maps.Keys(a.sql)) {
		err = errors.Join(err, a.sql[role].Close())
	}
	if a.program != nil {
		err = errors.Join(err, a.program.Close())
	}
	a.web, a.sql, a.program = nil, nil, nil
	return err
}

// node returns the node that gets an action: the actor's own, or the first of another role.
func (a *actor) node(action systemfile.Action) harness.Node {
	all := a.ofRole(action.Role, a.now().all, a.test)
	if action.Role == a.file.Clients && !(a.check && action.Query != nil) || len(all) == 0 {
		return a.home
	}
	all[0].From = a.home.From
	return all[0]
}

// perform performs an action with the arguments in a JSON object, which may be nil.
func (a *actor) perform(ctx context.Context, name string, action systemfile.Action, arguments json.RawMessage) (result json.RawMessage, err error) {
	variables, err := argumentVariables(arguments)
	if err != nil {
		return nil, ops.ChangedNothing(fmt.Errorf("%s: invalid arguments %.60q: must be a JSON object", name, arguments))
	}
	n := a.node(action)
	if n.Name != a.home.Name {
		exchange.From(ctx).ServedBy(n.Name)
	}
	switch {
	case action.HTTP.Path != "":
		return a.request(ctx, n, name, action, variables)
	case action.Query != nil:
		result, err = a.query(ctx, n, action, variables)
	case action.Function != "":
		result, err = a.call(ctx, history.Op{F: action.Function, Value: arguments})
	default:
		var output []byte
		output, err = a.command(ctx, n, action, variables)
		result = ops.AsJSON(string(bytes.TrimSpace(output)))
	}
	if err != nil || action.HTTP.Value == "" {
		return result, err
	}
	found, err := web.Find(result, action.HTTP.Value)
	switch {
	case err != nil || found == nil && a.check:
		return nil, ops.Misconfigured{Err: fmt.Errorf("no value at %s in %.200s", action.HTTP.Value, result), Fix: "correct `value:`"}
	case found == nil:
		return json.RawMessage("null"), nil
	}
	return found, nil
}

// argumentVariables returns a variable for each member of a JSON object.
func argumentVariables(object json.RawMessage) (map[string]string, error) {
	var arguments map[string]json.RawMessage
	if len(object) > 0 {
		if err := json.Unmarshal(object, &arguments); err != nil {
			return nil, err
		}
	}
	variables := make(map[string]string)
	for name, value := range arguments {
		text := string(value)
		_ = json.Unmarshal(value, &text) // unless it is a string, it stays JSON
		variables[systemfile.VariableFor(name)] = text
	}
	return variables, nil
}

func (a *actor) request(ctx context.Context, n harness.Node, name string, action systemfile.Action, variables map[string]string) (json.RawMessage, error) {
	if a.web[action.Role] == nil {
		c, err := web.NewOwn(a.file, action.Role, n, a.directory(), a.file.OptionVariables(a.test.Options))
		if err != nil {
			return nil, ops.ChangedNothing(err)
		}
		a.web = with(a.web, action.Role, c)
	}
	if a.check {
		return a.web[action.Role].Read(ctx, name, action.HTTP)
	}
	return a.web[action.Role].Send(ctx, name, action.HTTP, variables)
}

// with sets an entry of a map that may be nil.
func with[V any](m map[string]V, key string, value V) map[string]V {
	if m == nil {
		m = make(map[string]V)
	}
	m[key] = value
	return m
}

func (a *actor) query(ctx context.Context, n harness.Node, action systemfile.Action, arguments map[string]string) (json.RawMessage, error) {
	f := a.file
	f.Clients, f.Client = action.Role, a.file.Store(action.Role)
	driver, err := driverOf(f)
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	database, isSQL := driver.(*sql.Driver)
	variables := a.file.OptionVariables(a.test.Options)
	for name, value := range arguments {
		if variables[name] = value; isSQL {
			variables[name] = database.Quote(value)
		}
	}
	statements, err := expandAll(action.Query, variables)
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	if !isSQL {
		return driver.(querier).Query(ctx, n, statements[0])
	}
	if a.sql[action.Role] == nil {
		c, err := database.OpenOwn(n, a.test)
		if err != nil {
			return nil, ops.ChangedNothing(err)
		}
		a.sql = with(a.sql, action.Role, c)
	}
	return a.sql[action.Role].Execute(ctx, statements)
}

// call calls a function of the client program.
func (a *actor) call(ctx context.Context, op history.Op) (result json.RawMessage, err error) {
	if a.program == nil {
		if a.program, err = a.driver.Open(ctx, a.home, a.test); err != nil {
			return nil, ops.ChangedNothing(err)
		}
	}
	if result, err = a.program.Invoke(ctx, op); err == nil && (result == nil || bytes.Equal(result, op.Value)) {
		result = json.RawMessage("null") // the program has returned no value
	}
	return result, err
}

// command runs an action's command, and returns its output even if it fails.
func (a *actor) command(ctx context.Context, n harness.Node, action systemfile.Action, arguments map[string]string) (output []byte, err error) {
	r, variables := a.now(), a.localVariables(a.home, a.test)
	if action.OnNode && r.hosts == nil {
		return nil, ops.ChangedNothing(errors.New("commands can run only on nodes that Rift has started"))
	}
	if action.OnNode {
		variables, err = a.variables(n, r.all, a.test)
	}
	maps.Copy(variables, arguments)
	args, wrong := argumentsOf(action.Run, variables)
	if err := errors.Join(err, wrong); err != nil {
		return nil, ops.ChangedNothing(err)
	}
	log := exchange.From(ctx)
	log.Sent(strings.Join(args, " "))
	defer func() { log.Received(exchange.Head(output)) }()
	if action.OnNode {
		return r.hosts.Exec(ctx, n.Name, args, environment(variables))
	}
	output, complaints, err := process.Command{Args: args, Dir: filepath.Dir(a.file.Path), Env: environment(variables), Input: a.input}.Run(ctx)
	if err != nil {
		err = host.Output(err, slices.Concat(output, complaints))
	} else if a.check && len(bytes.TrimSpace(output)) == 0 && reportsError(complaints) {
		// A pipeline exits with the code of its last command. What it reads may not exist yet.
		err = ops.Misconfigured{Err: host.Output(errors.New("its command printed only an error"), complaints), Fix: "correct the command", Doubtful: true}
	}
	return output, err
}

var (
	errorWords = regexp.MustCompile(`(?i)\b(errors?|fatal|failed|failure|cannot|can't|could ?not|couldn't|unable to|no such|not found|not exist|` +
		`denied|refused|timed out|invalid|unknown|unrecognized|unexpected|is a directory|not a directory|usage:|traceback|\w*exception\b)`)
	harmlessWords = regexp.MustCompile(`(?i)warn|deprecat|\b(notice|info|debug)\b|\b(0|no|without) (errors?|fail)`)
)

// reportsError reports whether a command's standard error has an error, and not only warnings or
// reports of progress.
func reportsError(complaints []byte) bool {
	return slices.ContainsFunc(slices.Collect(bytes.Lines(complaints)), func(line []byte) bool {
		return errorWords.Match(line) && !harmlessWords.Match(line)
	})
}

// localVariables returns the variables of a command that runs beside the clients of a node: those
// of a client program, and one for each role.
func (s *System) localVariables(n harness.Node, t history.Test) map[string]string {
	all, v := s.now().all, s.file.OptionVariables(t.Options)
	address := func(n harness.Node) string { return netip.AddrPortFrom(n.IP, s.ports(n).Client).String() }
	nodes := lists.Map(s.serving(all), func(other harness.Node) string { return other.Name + "=" + address(other) })
	v["NODE"], v["ADDRESS"], v["NODES"] = n.Name, address(n), strings.Join(nodes, ",")
	for _, r := range s.file.Roles {
		if r.Name != "" {
			v[systemfile.VariableFor(r.Name)] = joinIPs(s.ofRole(r.Name, all, t))
		}
	}
	return v
}
