package systemfile

import (
	"encoding/json"
	"strings"

	"go.yaml.in/yaml/v3"

	"rift/internal/base/lists"
	"rift/internal/base/yamlconf"
	"rift/internal/protofile"
)

// callMethod is the [Request.Method] of a gRPC call.
const callMethod = "gRPC"

// IsCall reports whether the request is a gRPC call. Its Path then names the method.
func (q Request) IsCall() bool { return q.Method == callMethod }

var callName = yamlconf.Matching("a service and its method, such as Shelf/Load", `/?[A-Za-z_][\w.]*/\w+`)

// protoFiles is a list of .proto files. It is read as their description.
var protoFiles = yamlconf.Type[[]byte]{
	What: "a .proto file, or a list of them", Schema: stringList.Schema,
	Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) []byte {
		paths := lists.Map(stringList.Read(r, field, n), func(path string) string { return r.FindFile(field, path) })
		if r.Failed(field) {
			return nil
		}
		description, err := CompileProto(paths...)
		if err != nil {
			r.ErrorAt(n.Line, field, "%v", err)
		}
		return description
	},
}

// CompileProto returns the [Client.Proto] for some .proto files.
func CompileProto(paths ...string) ([]byte, error) { return protofile.Compile(paths, readText) }

// body is a string, or a mapping that stands for its JSON.
var body = yamlconf.Type[string]{
	What: "a string or a mapping", Schema: map[string]any{"anyOf": []any{yamlconf.AnyString.Schema, map[string]any{"type": "object"}}},
	Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) string {
		if !yamlconf.IsMapping(n) {
			return yamlconf.AnyString.Read(r, field, n)
		}
		if err := n.Decode(new(any)); err != nil { // it has a key twice, or aliases without end
			r.ErrorAt(n.Line, field, "%v", err)
			return ""
		}
		return jsonOf(r, field, n)
	},
}

func jsonOf(r *yamlconf.Reader, field string, n *yamlconf.Node) string {
	switch n = yamlconf.Resolve(n); {
	case yamlconf.IsNull(n):
		return "null"
	case n.Kind == yaml.SequenceNode:
		return "[" + lists.Join(n.Content, ",", func(item *yamlconf.Node) string { return jsonOf(r, field, item) }) + "]"
	case yamlconf.IsMapping(n):
		return "{" + lists.Join(yamlconf.Entries(n), ",", func(e yamlconf.Entry) string {
			name, _ := json.Marshal(e.Name) // it cannot fail for a string
			return string(name) + ":" + jsonOf(r, field, e.Value)
		}) + "}"
	}
	return jsonScalar.Read(r, field, n)
}

// call reports the fields of a request that mean nothing for a gRPC call.
func (r *reader) call(at string, q Request) {
	if !q.IsCall() {
		return
	}
	r.forbid(at, []string{"ok", "follow"}, "only allowed for an HTTP request")
	if len(q.Fail)+len(q.Missing)+len(q.Mismatch) > 0 {
		r.Errorf(at, "a gRPC call has no HTTP status: list codes by name, such as FAILED_PRECONDITION")
	}
	if q.Version != "" && !strings.HasPrefix(q.Version, ".") {
		r.Errorf(yamlconf.Join(at, "version"), "invalid value %q: must be a path in the response, such as .version", q.Version)
	}
}
