// Package protofile reads the descriptions of gRPC services, and converts their messages to and
// from the JSON that system files use.
package protofile

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/bufbuild/protocompile/parser"
	_ "google.golang.org/genproto/googleapis/rpc/code" // Google's usual types need no files
	_ "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	_ "google.golang.org/protobuf/types/known/anypb"
	_ "google.golang.org/protobuf/types/known/apipb"
	_ "google.golang.org/protobuf/types/known/durationpb"
	_ "google.golang.org/protobuf/types/known/emptypb"
	_ "google.golang.org/protobuf/types/known/fieldmaskpb"
	_ "google.golang.org/protobuf/types/known/structpb"
	_ "google.golang.org/protobuf/types/known/timestamppb"
	_ "google.golang.org/protobuf/types/known/wrapperspb"

	"rift/internal/base/lists"
)

// maxFiles limits the files of one description, with their imports.
const maxFiles = 200

// Compile returns the description in some .proto files, in the form that [Open] takes. It reads
// them with read. An import is one of those files, or relative to a directory that contains the
// importing file. If one is missing, [Methods.Find] refuses the methods that need its types.
func Compile(paths []string, read func(path string) ([]byte, error)) ([]byte, error) {
	c := compiler{read: read, names: make(map[string]string)}
	for _, path := range paths {
		absolute, err := filepath.Abs(path)
		if err != nil {
			return nil, err
		}
		c.given = append(c.given, absolute)
	}
	for _, path := range c.given {
		if _, err := c.addFile(path); err != nil {
			return nil, err
		}
	}
	return c.describe()
}

type compiler struct {
	read   func(path string) ([]byte, error)
	given  []string
	files  []parser.Result   // each after its imports
	names  map[string]string // in the description, by path; they do not depend on where the files are
	adding []string          // the paths of the files that wait for their imports
}

// described has the results of describe, by the descriptions with unresolved names.
var described sync.Map

// describe resolves the names in the files, and returns their description.
func (c *compiler) describe() ([]byte, error) {
	set := &descriptorpb.FileDescriptorSet{File: lists.Map(c.files, parser.Result.FileDescriptorProto)}
	encoder := proto.MarshalOptions{Deterministic: true}
	unresolved, err := encoder.Marshal(set)
	if err != nil {
		return nil, err
	}
	if description, ok := described.Load(string(unresolved)); ok {
		return description.([]byte), nil
	}
	var r resolver
	for _, file := range c.files {
		if err := r.resolve(file); err != nil {
			return nil, err
		}
	}
	description, err := encoder.Marshal(set)
	if err == nil {
		_, err = Open(description)
	}
	if err != nil {
		return nil, err
	}
	described.Store(string(unresolved), description)
	return description, nil
}

// addFile adds a file and its imports, and returns its name.
func (c *compiler) addFile(path string) (name string, _ error) {
	return c.add(path, func() (parser.Result, error) {
		text, err := c.read(path)
		if err != nil {
			return nil, err
		}
		return parse(path, text)
	})
}

func (c *compiler) add(path string, load func() (parser.Result, error)) (name string, _ error) {
	if at := slices.Index(c.adding, path); at >= 0 {
		return "", fmt.Errorf("import cycle: %s imports %s", strings.Join(c.adding[at:], " imports "), path)
	}
	if name, known := c.names[path]; known {
		return name, nil
	}
	if len(c.names) >= maxFiles {
		return "", fmt.Errorf("too many files: must be at most %d, with their imports", maxFiles)
	}
	name = fmt.Sprint(len(c.names), "/", filepath.Base(path))
	c.names[path], c.adding = name, append(c.adding, path)
	file, err := load()
	if err != nil {
		return "", err
	}
	d := file.FileDescriptorProto()
	imports, public := d.Dependency, d.PublicDependency
	d.Name, d.Dependency, d.PublicDependency, d.WeakDependency = &name, nil, nil, nil
	for i, imported := range imports {
		found, err := c.addImport(imported, path)
		if err != nil {
			return "", err
		}
		found = cmp.Or(found, imported)
		if d.Dependency = lists.AddOnce(d.Dependency, found); slices.Contains(public, int32(i)) {
			d.PublicDependency = lists.AddOnce(d.PublicDependency, int32(slices.Index(d.Dependency, found)))
		}
	}
	c.files, c.adding = append(c.files, file), c.adding[:len(c.adding)-1]
	return name, nil
}

// addImport adds a file that another imports. The name is empty if it is missing.
func (c *compiler) addImport(imported, from string) (name string, _ error) {
	builtIn, err := protoregistry.GlobalFiles.FindFileByPath(imported)
	if err == nil && builtIn.Package() == wellKnown {
		return c.addBuiltIn(builtIn)
	}
	if path := c.locate(imported, from); path != "" {
		return c.addFile(path)
	}
	if imported == "google/rpc/status.proto" || imported == "google/rpc/code.proto" {
		return c.addBuiltIn(builtIn)
	}
	return "", nil
}

func (c *compiler) addBuiltIn(file protoreflect.FileDescriptor) (name string, _ error) {
	return c.add(file.Path(), func() (parser.Result, error) {
		return parser.ResultWithoutAST(protodesc.ToFileDescriptorProto(file)), nil
	})
}

// locate returns the path of a file that another imports, or "".
func (c *compiler) locate(imported, from string) string {
	for dir := filepath.Dir(from); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, imported)); err == nil {
			return filepath.Join(dir, imported)
		}
	}
	// A file that waits for this import only has a similar name, as status.proto may have.
	for end, more := imported, true; more; _, end, more = strings.Cut(end, "/") {
		fits := func(path string) bool { return !slices.Contains(c.adding, path) && strings.HasSuffix(path, "/"+end) }
		if path := lists.First(c.given, fits); path != "" {
			return path
		}
	}
	return ""
}
