package systemfile

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/yamlconf"
	"rift/internal/wire"
)

// An Action is how to perform one of the file's own operations, or how a check reads. Exactly one
// of HTTP.Path, Query, Run and Function is set.
type Action struct {
	// its Value selects the result of any kind of action
	HTTP Request `json:",omitzero"`
	// SQL statements, of which several form a transaction, or one Redis command
	Query    []string `json:",omitempty"`
	Run      Command  `json:",omitzero"`
	Function string   `json:",omitempty"` // of the client program
	// the role whose nodes get it; it counts only if OnNode is set
	Role string `json:",omitempty"`
	// false for a command that runs beside the clients, in the file's directory
	OnNode bool `json:",omitempty"`
}

// An OwnOperation is an operation that the file defines.
type OwnOperation struct {
	history.OwnOperation
	Action
}

// OperationSpecs returns what a workload needs to generate the file's own operations.
func (f File) OperationSpecs() []history.OwnOperation {
	return lists.Map(f.Operations, func(o OwnOperation) history.OwnOperation { return o.OwnOperation })
}

// OperationNames returns the names of the file's own operations.
func (f File) OperationNames() []string {
	return lists.Map(f.Operations, func(o OwnOperation) string { return o.Name })
}

// Reads returns the names of a workload's own operations that only read: GET requests, and queries
// that change nothing. What a command or a function does is not known.
func (f File) Reads(workload string) (names []string) {
	for _, o := range f.Operations {
		changes := func(query string) bool { return !wire.Reads(query, f.Store(o.Role).Redis != nil) }
		if workload == history.OwnWorkload && (o.HTTP.Method == http.MethodGet || o.Query != nil && !slices.ContainsFunc(o.Query, changes)) {
			names = append(names, o.Name)
		}
	}
	return names
}

// Actions returns those of the file's operations and checks.
func (f File) Actions() (all []Action) {
	for _, o := range f.Operations {
		all = append(all, o.Action)
	}
	for _, c := range f.Checks {
		all = append(all, c.Action)
	}
	return all
}

// HasOwnWorkload reports whether the file has operations or test templates.
func (f File) HasOwnWorkload() bool { return len(f.Operations) > 0 || f.Templates != "" }

// Store returns the client with which queries reach a role. It has neither SQL nor Redis if the
// role speaks no such protocol.
func (f File) Store(role string) Client {
	for _, r := range f.Roles {
		if r.Name == role && (r.SQL != nil || r.Redis != nil) {
			return Client{SQL: r.SQL, Redis: r.Redis, Fail: f.Client.Fail}
		}
	}
	if role == f.Clients {
		return f.Client
	}
	return Client{}
}

var operationName = optionName

var ownActionFields = []yamlconf.Field[Action]{
	yamlconf.NewField("query", stringList, func(a *Action, v []string) { a.Query = v },
		"an SQL statement, several that form a transaction, or a Redis command"),
	yamlconf.NewField("run", program, func(a *Action, v []string) { a.Run = commandOf(v) },
		"a command; it runs in the system file's directory or, with role, on a node"),
	yamlconf.NewField("function", yamlconf.String, func(a *Action, v string) { a.Function = v },
		"a function of the client program; default for an operation: its name"),
	yamlconf.NewField("role", yamlconf.String, func(a *Action, v string) { a.Role = v },
		"the role that gets the request, query or command; default: the one that clients connect to, or the only one that takes queries"),
}

var actionFields = slices.Concat(
	yamlconf.Embed(slices.DeleteFunc(slices.Clone(requestFields), func(f yamlconf.Field[Request]) bool {
		return onlyForClients(f) && f.Name != "value" && f.Name != "missing"
	}), func(a *Action) *Request { return &a.HTTP }),
	ownActionFields)

// actionObject is like yamlconf.Object, for fields that include an action. It explains how to write
// a request that is given as in other tools, with a method and a path.
func actionObject[S any](what string, fields []yamlconf.Field[S]) yamlconf.Type[S] {
	t := yamlconf.Object(what, fields)
	read := t.Read
	t.Read = func(r *yamlconf.Reader, field string, n *yamlconf.Node) (zero S) {
		given := make(map[string]string)
		for pair := range slices.Chunk(yamlconf.Resolve(n).Content, 2) {
			given[pair[0].Value] = pair[len(pair)-1].Value
		}
		path := cmp.Or(given["path"], given["url"])
		if !yamlconf.IsMapping(n) || path == "" {
			return read(r, field, n)
		}
		r.ErrorAt(n.Line, field, "the method is the field, and the path its value: write `%s: %s`", strings.ToLower(cmp.Or(given["method"], "get")), path)
		return zero
	}
	return t
}

// commandOf returns the command for a value of the type program.
func commandOf(args []string) Command {
	if len(args) == 3 && args[0] == "sh" && args[1] == "-c" {
		return Command{Script: args[2]}
	}
	return Command{Args: args}
}

var generationFields = []yamlconf.Field[history.OwnOperation]{
	yamlconf.NewField("args", yamlconf.Map("a mapping from names to values", optionName, argument), setArguments,
		"its arguments; each becomes a variable with its name in uppercase"),
	yamlconf.NewField("weight", yamlconf.Int(1, 1000), func(o *history.OwnOperation, v int) { o.Weight = v },
		"how often it is picked, relative to the others; default: 1"),
	yamlconf.NewField("retry", yamlconf.Bool, func(o *history.OwnOperation, v bool) { o.Retry = v },
		"whether clients may send the same request again, as after an unknown outcome; default: false"),
}

var ownOperation = yamlconf.Nullable(yamlconf.Either(
	yamlconf.Type[OwnOperation]{
		What: shortRequest.What, Schema: shortRequest.Schema,
		Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) OwnOperation {
			return OwnOperation{Action: Action{HTTP: shortRequest.Read(r, field, n)}}
		},
	},
	actionObject("a mapping, such as {post: /orders/$ID, args: {id: unique}}", slices.Concat(
		yamlconf.Embed(actionFields, func(o *OwnOperation) *Action { return &o.Action }),
		yamlconf.Embed(generationFields, func(o *OwnOperation) *history.OwnOperation { return &o.OwnOperation })))))

// earlierResult is the word for an earlier operation's result, in place of one of its arguments.
const earlierResult = "result"

var (
	earlierValue = regexp.MustCompile(`^(\S+) of (\S+)$`)
	wholeRange   = regexp.MustCompile(`^(-?\d{1,15})\.\.(-?\d{1,15})$`)
)

var argument = yamlconf.Either(
	yamlconf.Scalar(`unique, uuid, a range such as 1..10, a list of values, "result of OPERATION" or "ARGUMENT of OPERATION"`,
		map[string]any{"type": "string"}, parseArgument),
	yamlconf.Type[history.Argument]{
		What: "a list of values", Schema: map[string]any{"type": "array", "minItems": 1, "items": yamlconf.AnyString.Schema},
		Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) history.Argument {
			return history.Argument{Kind: history.ArgumentChoice, Values: yamlconf.List("a list of values", jsonScalar).Read(r, field, n)}
		},
	})

// jsonScalar is a scalar as JSON. It is a string unless YAML and JSON agree that it is not.
var jsonScalar = yamlconf.Type[string]{
	What: yamlconf.AnyString.What, Schema: yamlconf.AnyString.Schema,
	Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) string {
		text := yamlconf.AnyString.Read(r, field, n)
		if yamlconf.Resolve(n).ShortTag() != "!!str" && json.Valid([]byte(text)) {
			return text
		}
		quoted, _ := json.Marshal(text) // it cannot fail for a string
		return string(quoted)
	},
}

func parseArgument(s string) (a history.Argument, ok bool) {
	if m := earlierValue.FindStringSubmatch(s); m != nil {
		if m[1] == earlierResult {
			m[1] = ""
		}
		return history.Argument{Kind: history.ArgumentEarlier, Operation: m[2], Argument: m[1]}, true
	}
	if m := wholeRange.FindStringSubmatch(s); m != nil {
		a.Kind = history.ArgumentRange
		a.Low, _ = strconv.ParseInt(m[1], 10, 64) // of at most 15 digits
		a.High, _ = strconv.ParseInt(m[2], 10, 64)
		return a, a.Low <= a.High
	}
	a.Kind = history.ArgumentKind(s)
	return a, isUnique(a)
}

func isUnique(a history.Argument) bool {
	return a.Kind == history.ArgumentUnique || a.Kind == history.ArgumentUUID
}

func setArguments(o *history.OwnOperation, all []yamlconf.Named[history.Argument]) {
	for _, n := range all {
		n.Value.Name = n.Name
		o.Arguments = append(o.Arguments, n.Value)
	}
}

func setOperations(d *document, all []yamlconf.Named[OwnOperation]) {
	for _, n := range all {
		n.Value.Name, n.Value.Weight = n.Name, max(n.Value.Weight, 1)
		d.Operations = append(d.Operations, n.Value)
	}
}

func (o OwnOperation) argumentNames() []string {
	return lists.Map(o.Arguments, func(a history.Argument) string { return a.Name })
}

// findOperation returns the operation that a field names, and reports an unknown one.
func (r *reader) findOperation(f *File, field, name string) (OwnOperation, bool) {
	names := f.OperationNames()
	switch at := slices.Index(names, name); {
	case at >= 0:
		return f.Operations[at], true
	case r.Failed(field):
	case len(names) == 0:
		r.Errorf(field, "invalid value %q: must be one of the file's operations, but it has none", name)
	default:
		r.NotOneOf(field, name, names)
	}
	return OwnOperation{}, false
}

// operations completes and checks the file's own operations.
func (r *reader) operations(f *File) {
	independent := false // an operation needs no earlier one
	for i := range f.Operations {
		o := &f.Operations[i]
		at := yamlconf.Join("operations", o.Name)
		if r.FailedWithin(at) {
			independent = true
			continue
		}
		var variables []string
		for _, a := range o.Arguments {
			variables = append(variables, VariableFor(a.Name))
			r.earlier(f, yamlconf.Join(at, "args", a.Name), a)
		}
		independent = independent || !slices.ContainsFunc(o.Arguments, func(a history.Argument) bool { return a.Kind == history.ArgumentEarlier })
		if o.Action.isZero() && len(f.Client.Command) > 0 {
			o.Function = o.Name
		}
		r.action(f, at, &o.Action, variables)
	}
	if len(f.Operations) > 0 && !independent {
		r.Errorf("operations", "each needs an earlier one, so none can be the first")
	}
}

// earlier checks an argument that comes from an earlier operation.
func (r *reader) earlier(f *File, field string, a history.Argument) {
	if a.Kind != history.ArgumentEarlier {
		return
	}
	if from, ok := r.findOperation(f, field, a.Operation); ok && a.Argument != "" && !slices.Contains(from.argumentNames(), a.Argument) {
		r.NotOneOf(field, a.Argument, append(from.argumentNames(), earlierResult))
	}
}

func (a Action) isZero() bool {
	return a.HTTP.Path == "" && a.Query == nil && a.Run.IsZero() && a.Function == ""
}

// actionNames are the fields that say what an action does.
var actionNames = slices.Concat(actions, []string{"function"})

// action completes and checks an action that has some variables besides the options.
func (r *reader) action(f *File, at string, a *Action, variables []string) {
	r.only(at, actionNames)
	r.call(at, a.HTTP)
	switch {
	case a.isZero():
		r.Errorf(at, "nothing to do: set one of %s", strings.Join(actionNames, ", "))
	case a.Function != "" && len(f.Client.Command) == 0:
		r.Errorf(yamlconf.Join(at, "function"), "needs a client program: set client")
	case a.Function != "" && a.Role != "":
		r.Errorf(yamlconf.Join(at, "role"), "not allowed for a function of the client program")
	}
	if r.FailedWithin(at) || len(f.Roles) == 0 {
		return
	}
	a.OnNode = a.Run.IsZero() || a.Role != ""
	role := r.actionRole(f, at, a)
	known := append(slices.Sorted(maps.Keys(f.OptionVariables(nil))), variables...)
	switch {
	case role == nil:
		return
	case a.HTTP.Path != "" && role.Ports.Client == 0 && !r.Has("compose"):
		r.Errorf(at, "the role %s has no port to send the request to", role.Name)
	case !a.OnNode:
		known = slices.Concat(known, f.roleVariables(), []string{"NODE", "ADDRESS", "NODES"})
	case !a.Run.IsZero():
		known = append(known, f.names(role)...)
	}
	r.checkVariables(at, a.HTTP.withUnique(known), slices.Concat(a.Run.Args, a.Query, []string{a.HTTP.Path, a.HTTP.Body}, slices.Sorted(maps.Values(a.HTTP.Headers)))...)
}

// actionRole sets and returns the role that gets an action. It returns nil after an error.
func (r *reader) actionRole(f *File, at string, a *Action) *Role {
	var stores []string
	for _, role := range f.Roles {
		if f.Store(role.Name).Protocol().Queries {
			stores = append(stores, role.Name)
		}
	}
	field := yamlconf.Join(at, "role")
	switch {
	case a.Role != "":
		a.Role = r.roleName(f, field, a.Role)
	case a.Query == nil:
		a.Role = f.Clients
	case len(stores) == 1:
		a.Role = stores[0]
	case len(stores) > 1:
		r.ErrorAt(r.Line(at), field, "missing: must be the role to query, one of %s", strings.Join(stores, ", "))
	}
	switch store := f.Store(a.Role); {
	case r.Failed(field):
		return nil
	case a.Query != nil && !store.Protocol().Queries:
		r.Errorf(yamlconf.Join(at, "query"), "there is no database to query: add sql or redis to its role")
		return nil
	case len(a.Query) > 1 && store.Redis != nil:
		r.Errorf(yamlconf.Join(at, "query"), "must be a single Redis command")
	}
	if i := slices.IndexFunc(f.Roles, func(role Role) bool { return role.Name == a.Role }); i >= 0 {
		return &f.Roles[i]
	}
	return nil
}

// roleName returns the role that a field names, or whose Compose service it names.
func (r *reader) roleName(f *File, field, name string) string {
	var all []string
	for _, role := range f.Roles {
		nodes := append([]Role{role}, role.Each...)
		if role.Name == name || slices.ContainsFunc(nodes, func(n Role) bool { return slices.Contains(n.Names, name) }) {
			return role.Name
		}
		all = append(all, role.Name)
	}
	if len(all) == 1 && all[0] == "" {
		r.Errorf(field, "invalid value %q: the file has no roles", name)
	} else {
		r.NotOneOf(field, name, all)
	}
	return name
}

// roleVariables returns the variables that have the addresses of roles.
func (f *File) roleVariables() (all []string) {
	for _, role := range f.Roles {
		if role.Name != "" {
			all = append(all, VariableFor(role.Name))
		}
	}
	return all
}
