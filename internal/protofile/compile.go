// Package protofile reads the descriptions of gRPC services, and converts their messages to and
// from the JSON that system files use.
package protofile

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/bufbuild/protocompile/options"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	_ "google.golang.org/protobuf/types/known/anypb" // the well-known types need no files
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
// importing file. One that only defines options may be missing.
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
	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(&c.set)
	if err == nil {
		_, err = Open(encoded)
	}
	if err != nil && len(c.missing) > 0 {
		err = fmt.Errorf("%w; cannot find the import %s: add its file to this list", err, strings.Join(c.missing, ", "))
	}
	return encoded, err
}

type compiler struct {
	read    func(path string) ([]byte, error)
	given   []string
	set     descriptorpb.FileDescriptorSet
	names   map[string]string // in the set, by path; they do not depend on where the files are
	missing []string
}

// addFile adds a file and its imports, and returns its name.
func (c *compiler) addFile(path string) (name string, _ error) {
	return c.add(path, func() (*descriptorpb.FileDescriptorProto, error) {
		text, err := c.read(path)
		if err != nil {
			return nil, err
		}
		return parse(path, text)
	})
}

func (c *compiler) add(path string, load func() (*descriptorpb.FileDescriptorProto, error)) (name string, _ error) {
	if name, known := c.names[path]; known {
		return name, nil
	}
	if len(c.names) >= maxFiles {
		return "", fmt.Errorf("too many files: must be at most %d, with their imports", maxFiles)
	}
	name = fmt.Sprint(len(c.names), "/", filepath.Base(path))
	c.names[path] = name
	file, err := load()
	if err != nil {
		return "", err
	}
	imports := file.Dependency
	file.Name, file.Dependency, file.PublicDependency, file.WeakDependency, file.Extension = &name, nil, nil, nil, nil
	for _, imported := range imports {
		found, err := c.addImport(imported, path)
		if err != nil {
			return "", err
		}
		if found != "" { // all are public, which is simpler than to renumber those that were
			file.PublicDependency, file.Dependency = append(file.PublicDependency, int32(len(file.Dependency))), append(file.Dependency, found)
		}
	}
	c.set.File = append(c.set.File, file)
	return name, nil
}

// addImport adds a file that another imports. The name is empty if it is missing.
func (c *compiler) addImport(imported, from string) (name string, _ error) {
	if known, err := protoregistry.GlobalFiles.FindFileByPath(imported); err == nil && known.Package() == wellKnown {
		return c.add(imported, func() (*descriptorpb.FileDescriptorProto, error) { return protodesc.ToFileDescriptorProto(known), nil })
	}
	for dir := filepath.Dir(from); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, imported)); err == nil {
			return c.addFile(filepath.Join(dir, imported))
		}
	}
	for end, more := imported, true; more; _, end, more = strings.Cut(end, "/") {
		if path := lists.First(c.given, func(path string) bool { return path != from && strings.HasSuffix(path, "/"+end) }); path != "" {
			return c.addFile(path)
		}
	}
	c.missing = lists.AddOnce(c.missing, imported)
	return "", nil
}

// parsed has the results of parse by their text, since a soak reads its system file for each run.
var parsed sync.Map

func parse(path string, text []byte) (*descriptorpb.FileDescriptorProto, error) {
	if file, ok := parsed.Load(string(text)); ok {
		return proto.CloneOf(file.(*descriptorpb.FileDescriptorProto)), nil
	}
	handler := reporter.NewHandler(nil)
	tree, err := parser.Parse(path, bytes.NewReader(text), handler)
	if err != nil {
		return nil, err
	}
	result, err := parser.ResultFromAST(tree, true, handler)
	if err == nil {
		_, err = options.InterpretUnlinkedOptions(result)
	}
	if err != nil {
		return nil, err
	}
	parsed.Store(string(text), result.FileDescriptorProto())
	return proto.CloneOf(result.FileDescriptorProto()), nil
}
