package starter

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"rift/internal/base/lists"
	"rift/internal/protofile"
	"rift/internal/systemfile"
)

// grpcClient is the name of the client whose calls are drafted from a .proto file.
const grpcClient = "grpc"

// The usual names of methods and fields, the likeliest first.
var (
	functionVerbs = []struct{ function, verbs string }{
		{"read", "get read load fetch lookup range"}, {"write", "put set write save store insert"}, {"delete", "delete del remove"},
	}
	keyNames   = strings.Fields("key name k path id")
	valueNames = strings.Fields("value val v content data payload")
	idNames    = strings.Fields("request_id client_id idempotency_key seq serial sequence sequence_number seq_num")
	// otherSuccess matches the names for success that `error:` would take for errors.
	otherSuccess = regexp.MustCompile(`^(?:(?:STATUS|CODE|RESULT|OUTCOME)_)?(?:APPLIED|COMMITTED|STORED|DONE)$`)
)

// draftCalls returns the lines of a system file for the first .proto file below a directory that
// describes reads and writes of keys, or "".
func draftCalls(dir string) (lines string) {
	const maxEntries = 20_000
	entries := 0
	_ = fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error { // it skips what it cannot read
		switch entries++; {
		case lines != "" || entries > maxEntries:
			return fs.SkipAll
		case err != nil || path == ".":
		case e.IsDir() && (e.Name()[0] == '.' || slices.Contains([]string{"vendor", "node_modules", "third_party", "target", "testdata"}, e.Name())):
			return fs.SkipDir
		case e.Type().IsRegular() && filepath.Ext(path) == ".proto":
			lines = draftFrom(dir, path)
		}
		return nil
	})
	return lines
}

func draftFrom(dir, path string) string {
	description, err := systemfile.CompileProto(filepath.Join(dir, path))
	if err != nil {
		return ""
	}
	all, _ := protofile.Open(description) // it has been compiled
	methods := lists.Filter(all, func(m protoreflect.MethodDescriptor) bool {
		_, err := all.Find(protofile.Path(m))
		return err == nil
	})
	slices.SortStableFunc(methods, func(a, b protoreflect.MethodDescriptor) int { return len(a.Name()) - len(b.Name()) })
	lines := "proto: " + scalar(path) + "\n# These calls are guesses. List the errors that mean \"nothing happened\", as in fail: [FAILED_PRECONDITION].\ngrpc:\n"
	for _, f := range functionVerbs {
		var calls []string
		for verb := range strings.FieldsSeq(f.verbs) {
			for _, m := range methods {
				if strings.HasPrefix(strings.ToLower(string(m.Name())), verb) {
					calls = append(calls, draftCall(f.function, m))
				}
			}
		}
		if call := cmp.Or(calls...); call != "" {
			lines += fmt.Sprintf("  %s: {%s}\n", f.function, call)
		} else if f.function != "delete" {
			return ""
		}
	}
	return lines
}

// draftCall returns the fields of a function's call, or "" if a method lacks a key or a value.
func draftCall(function string, m protoreflect.MethodDescriptor) string {
	const depth = 2
	body, rest := draftBody(function, m.Input(), depth), ""
	value := valuePath(m.Output(), depth)
	if !strings.Contains(body, "$KEY") || function == "write" && !strings.Contains(body, "$VALUE") || function == "read" && value == "" {
		return ""
	}
	if function == "read" {
		rest = ", value: " + scalar(value)
	}
	for _, f := range protofile.Items(m.Output().Fields()) {
		if f.Enum() == nil || f.Enum().Values().ByName("OK") == nil && f.Name() != "status" && f.Name() != "code" {
			continue
		}
		values := lists.Map(protofile.Items(f.Enum().Values()), func(v protoreflect.EnumValueDescriptor) string { return string(v.Name()) })
		if success := lists.First(values, otherSuccess.MatchString); success != "" && function == "write" {
			rest += fmt.Sprintf(", value: .%s, success: %s", f.TextName(), success)
		} else {
			rest += ", error: ." + f.TextName()
		}
		break
	}
	return fmt.Sprintf("call: %s, body: {%s}%s", protofile.ShortName(m), body, rest)
}

func draftBody(function string, in protoreflect.MessageDescriptor, depth int) string {
	var fields []string
	key, value := scalarNamed(in, keyNames), scalarNamed(in, valueNames)
	for _, f := range protofile.Items(in.Fields()) {
		switch name := f.TextName(); {
		case name == key:
			fields = append(fields, name+": $KEY")
		case name == value && function == "write":
			fields = append(fields, name+": $VALUE")
		case slices.Contains(idNames, name):
			fields = append(fields, name+": $"+systemfile.Unique)
		case f.Kind() == protoreflect.BoolKind && (name == "consistent" || name == "linearizable"):
			fields = append(fields, name+": true")
		case key == "" && depth > 0 && protofile.HasFields(f.Message()) && !f.IsList():
			if inner := draftBody(function, f.Message(), depth-1); inner != "" {
				fields = append(fields, name+": {"+inner+"}")
			}
		}
	}
	return strings.Join(fields, ", ")
}

// scalarNamed returns the first of some names that a message has for a single scalar, or "".
func scalarNamed(in protoreflect.MessageDescriptor, names []string) string {
	return lists.First(names, func(name string) bool {
		f := in.Fields().ByTextName(name)
		return f != nil && !f.IsList() && !f.IsMap() && !protofile.HasFields(f.Message())
	})
}

// valuePath returns where a response has a key's value, or "".
func valuePath(in protoreflect.MessageDescriptor, depth int) string {
	if name := scalarNamed(in, valueNames); name != "" {
		return "." + name
	}
	for _, f := range protofile.Items(in.Fields()) {
		if depth == 0 || !protofile.HasFields(f.Message()) {
			continue
		}
		if rest := valuePath(f.Message(), depth-1); rest != "" && f.IsList() {
			return "." + f.TextName() + "[0]" + rest
		} else if rest != "" {
			return "." + f.TextName() + rest
		}
	}
	return ""
}
