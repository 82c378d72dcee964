package systemfile

import (
	"encoding/pem"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
	"google.golang.org/genproto/googleapis/rpc/code"

	"rift/checker/txn"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/yamlconf"
	"rift/internal/history/faultclass"
	"rift/internal/systemfile/modelarg"
	"rift/nemesis"
	"rift/workloads"
)

// The types of the values in a system file. The fields that have them are in fields.go.
var (
	systemName   = yamlconf.Matching("letters, digits, - and _", `[A-Za-z0-9][A-Za-z0-9_-]*`)
	roleName     = yamlconf.Matching("a name of lowercase letters, digits and -", `[a-z][a-z0-9-]*`)
	faultName    = roleName
	survived     = yamlconf.Matching("a kind of fault such as kill, or a negated class such as `not damage`", `(?:`+faultclass.Negation+`)?[a-z][a-z0-9-]*`)
	shortName    = yamlconf.Matching("a name of lowercase letters, digits and -", `[a-z0-9][a-z0-9-]*`)
	optionName   = yamlconf.Matching("a name of letters, digits, - and _", `[A-Za-z][A-Za-z0-9_-]*`)
	variableName = yamlconf.Matching("a name of letters, digits and _", `[A-Za-z_][A-Za-z0-9_]*`)
	labelName    = yamlconf.Matching("a label name", `[A-Za-z0-9][A-Za-z0-9_./-]*`)
	packageName  = yamlconf.Matching("the name of a Debian package", `[a-z0-9][a-z0-9+.-]+(?:=\S+)?`)
	volume       = yamlconf.Matching("the absolute path of a directory, such as /var/lib/redis", `/[^:]+`)
	urlPath      = yamlconf.Matching("a path that starts with /", `/\S*`)

	port      = yamlconf.Int(1, 65535)
	nodeCount = yamlconf.Int(1, 9)
	status    = yamlconf.Int(100, 599)

	stringList = yamlconf.List("a list of strings", yamlconf.String)
	patterns   = yamlconf.List("a list of regular expressions", yamlconf.Regexp)
	labels     = yamlconf.StringMap("labels, such as {app: kv}", labelName, yamlconf.String)

	isolationLevel = yamlconf.OneOf(lists.Strings(txn.Models())...).Described("an isolation level, such as snapshot-isolation")
	protocol       = yamlconf.OneOf(protocols...)

	durability = yamlconf.Scalar("true, false or OPTION=VALUE", map[string]any{"type": []string{"boolean", "string"}, "pattern": "="},
		func(s string) (string, bool) { return s, s == "true" || s == "false" || strings.Contains(s, "=") })
	pace = yamlconf.Scalar("auto, or a duration such as 10s", yamlconf.AnyString.Schema,
		func(s string) (string, bool) { return s, history.Pace(s).Check() == nil && s != "" })
)

var (
	signals   = []string{"SIGTERM", "SIGINT", "SIGQUIT", "SIGHUP", "SIGUSR1", "SIGUSR2", "SIGWINCH", "SIGKILL"}
	methods   = []string{"get", "put", "post", "delete", "patch"}
	protocols = []string{"postgres", "mysql"}
	// isolations are the levels that SQL clients can request.
	isolations = []string{"read-committed", "repeatable-read", "serializable"}
	// accesses are the ways in which SQL clients can find rows.
	accesses = []string{"primary-key", "secondary-key", "scan", "mixed"}
)

// kinds returns the names of the built-in fault kinds.
func kinds() []string {
	return lists.Map(nemesis.Kinds, func(k nemesis.Kind) string { return k.Name })
}

// reservedNames returns the names that an admin operation cannot have.
func reservedNames() []string {
	return append(kinds(), strings.Fields("crash-point lag none at lane every times for before after on nth by to from during plus stall within latest")...)
}

func workloadNames() []string {
	return lists.Map(workloads.All, func(w workloads.Workload) string { return w.Name })
}

// functions returns every function that a client can implement.
func functions() []string {
	all := []string{"setup", "view"}
	for _, w := range workloads.All {
		all = slices.Concat(all, w.Needs, w.Optional)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(f string) bool {
		return f == history.BackupFunction || f == history.OwnWorkload || f == history.TemplatesWorkload
	})
}

// functionName returns the type of a function's name, which may also be one of the extra names.
func functionName(extra ...string) yamlconf.Type[string] {
	allowed := append(functions(), extra...)
	known := yamlconf.OneOf(allowed...)
	name := known
	name.Read = func(r *yamlconf.Reader, field string, n *yamlconf.Node) string {
		n = yamlconf.Resolve(n)
		if n.Value == "" || slices.Contains(allowed, n.Value) {
			return known.Read(r, field, n)
		}
		r.ErrorAt(n.Line, field, "invalid value %.70q%s; put an operation of your own under `operations:`; see docs/guides/application.md",
			n.Value, yamlconf.Hint(n.Value, allowed))
		return ""
	}
	return name
}

// signal is the name of a signal, in any case and with or without "SIG".
var signal = yamlconf.Type[string]{
	What: "a signal, such as SIGINT", Schema: map[string]any{"enum": signals},
	Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) string {
		name := *yamlconf.Resolve(n)
		name.Value = "SIG" + strings.TrimPrefix(strings.ToUpper(name.Value), "SIG")
		return yamlconf.OneOf(signals...).Read(r, field, &name)
	},
}

var arguments = yamlconf.List("a list of arguments, or a string for sh to run", yamlconf.AnyString)

// command is a list of arguments, or a script.
var command = yamlconf.Type[Command]{
	What: arguments.What, Schema: arguments.Schema,
	Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) Command {
		if yamlconf.IsScalar(n) {
			return Command{Script: yamlconf.String.Read(r, field, n)}
		}
		return Command{Args: arguments.Read(r, field, n)}
	},
}

// nodeCommand is like command, but may be an empty list, for a program without arguments.
var nodeCommand = yamlconf.Type[Command]{
	What: command.What, Schema: map[string]any{"anyOf": []any{command.Schema, map[string]any{"const": []any{}}}},
	Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) Command {
		if n = yamlconf.Resolve(n); n.Kind == yaml.SequenceNode && len(n.Content) == 0 {
			return Command{Args: []string{}}
		}
		return command.Read(r, field, n)
	},
}

// program is a program with its arguments. A string is split at spaces, unless it contains other
// shell syntax, in which case sh runs it.
var program = yamlconf.Type[[]string]{
	What: "a program and its arguments", Schema: command.Schema,
	Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) []string {
		c := command.Read(r, field, n)
		if c.Script == "" {
			return c.Args
		}
		if strings.ContainsAny(c.Script, "\"'\\$`&|;<>(){}*?~#=\n") {
			return []string{"sh", "-c", c.Script}
		}
		return strings.Fields(c.Script)
	},
}

// shortRequest is a method and a path.
var shortRequest = yamlconf.Scalar("a method and a path, such as GET /key/$KEY",
	map[string]any{"type": "string", "pattern": `^[A-Z]+ +/\S*$`},
	func(s string) (Request, bool) {
		words := strings.Fields(s)
		if len(words) != 2 || !strings.HasPrefix(words[1], "/") {
			return Request{}, false
		}
		method := words[0]
		return Request{Method: method, Path: words[1]}, slices.Contains(methods, strings.ToLower(method)) && method == strings.ToUpper(method)
	})

// A responseSet selects HTTP responses by status, or by a pattern for the body.
type responseSet struct {
	statuses []int
	patterns []string
}

// responses is a list in which numbers are statuses, and other strings are patterns.
var responses = yamlconf.List("a list of HTTP statuses, gRPC codes and regular expressions", yamlconf.Type[responseSet]{
	Schema: map[string]any{"anyOf": []any{status.Schema, yamlconf.Regexp.Schema}},
	Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) responseSet {
		if number, err := strconv.Atoi(yamlconf.Resolve(n).Value); err == nil {
			if name := code.Code_name[int32(number)]; name != "" {
				r.ErrorAt(n.Line, field, "invalid status %d: must be from 100 to 599; for the gRPC code, write %s", number, name)
				return responseSet{}
			}
			return responseSet{statuses: []int{status.Read(r, field, n)}}
		}
		return responseSet{patterns: []string{yamlconf.Regexp.Read(r, field, n)}}
	},
})

// union returns all statuses and patterns in sets.
func union(sets []responseSet) (statuses []int, patterns []string) {
	for _, s := range sets {
		statuses, patterns = append(statuses, s.statuses...), append(patterns, s.patterns...)
	}
	return statuses, patterns
}

// plainTLS is TLS without certificates.
var plainTLS = yamlconf.Scalar("true or false", yamlconf.Bool.Schema, func(s string) (*TLS, bool) {
	if s == "true" {
		return new(TLS), true
	}
	return nil, s == "false"
})

// plainSQL is a protocol with the default login.
var plainSQL = yamlconf.Scalar("postgres or mysql", protocol.Schema,
	func(s string) (*SQL, bool) { return &SQL{Protocol: s}, slices.Contains(protocols, s) })

// pemFile is the path of a PEM file. It is read as the file's contents.
var pemFile = yamlconf.Type[string]{
	What: "the path of a PEM file", Schema: yamlconf.String.Schema,
	Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) string {
		path := r.FindFile(field, yamlconf.String.Read(r, field, n))
		if r.Failed(field) {
			return ""
		}
		content, err := readText(path)
		if block, _ := pem.Decode(content); err == nil && block == nil {
			err = fmt.Errorf("%s is not in PEM format", path)
		}
		if err != nil {
			r.ErrorAt(n.Line, field, "%v", err)
		}
		return string(content)
	},
}

// modelArguments are values for --model-arg, by name.
var modelArguments = func() yamlconf.Type[map[string]string] {
	t := yamlconf.StringMap("a mapping from arguments to values", yamlconf.OneOf(modelarg.Names()...), yamlconf.AnyString)
	read := t.Read
	t.Read = func(r *yamlconf.Reader, field string, n *yamlconf.Node) map[string]string {
		args := read(r, field, n)
		for name, value := range args {
			at := yamlconf.Join(field, name)
			if err := modelarg.CheckValue(name, value); err != nil && !r.Failed(field) && !r.Failed(at) {
				r.Errorf(at, "%v", err)
			}
		}
		return args
	}
	return t
}()
