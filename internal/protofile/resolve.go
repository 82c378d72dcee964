package protofile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"github.com/bufbuild/protocompile/walk"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"rift/internal/base/lists"
)

// unknownPackage is that of the types that a missing import may define. No file has it, so they
// become placeholders.
const unknownPackage = "rift_unknown_types."

// A resolver gives the types in some files their full names, by the rules of protoc.
type resolver struct {
	symbols linker.Symbols
	linked  linker.Files
	// incomplete has the files that lack some of the types that they would pass on to an importer.
	incomplete []string
}

// resolve changes the descriptor of a file whose imports have been resolved, or are missing. A
// name that it cannot find is an error, unless a missing import may define it.
func (r *resolver) resolve(file parser.Result) error {
	d := file.FileDescriptorProto()
	mayDefineMore := func(name string) bool {
		return r.linked.FindFileByPath(name) == nil || slices.Contains(r.incomplete, name)
	}
	tolerant := slices.ContainsFunc(d.Dependency, mayDefineMore)
	if slices.ContainsFunc(d.PublicDependency, func(i int32) bool { return mayDefineMore(d.Dependency[i]) }) {
		r.incomplete = append(r.incomplete, d.GetName())
	}
	imports := slices.Clone(r.linked)
	for _, name := range d.Dependency {
		if imports.FindFileByPath(name) == nil {
			empty := parser.ResultWithoutAST(&descriptorpb.FileDescriptorProto{Name: &name})
			standIn, err := linker.Link(empty, nil, &r.symbols, reporter.NewHandler(nil))
			if err != nil {
				return err
			}
			imports = append(imports, standIn)
		}
	}
	var errs []error
	collect := reporter.NewReporter(func(err reporter.ErrorWithPos) error { errs = append(errs, err); return nil }, nil)
	linked, err := linker.Link(file, imports, &r.symbols, reporter.NewHandler(collect))
	if len(errs) > 0 && (linked == nil || !tolerant) {
		return errs[0]
	} else if linked == nil {
		return err
	}
	r.linked = append(r.linked, linked)
	return markUnknown(d, linker.ResolverFromFile(linked))
}

// markUnknown moves the types that the linker has not found to unknownPackage.
func markUnknown(file *descriptorpb.FileDescriptorProto, known linker.Resolver) error {
	mark := func(name *string) bool {
		full, isFull := strings.CutPrefix(*name, ".")
		if _, err := known.FindDescriptorByName(protoreflect.FullName(full)); isFull && err == nil {
			return false
		}
		*name = "." + unknownPackage + full
		return true
	}
	return walk.DescriptorProtos(file, func(_ protoreflect.FullName, part proto.Message) error {
		switch part := part.(type) {
		case *descriptorpb.FieldDescriptorProto:
			if part.TypeName != nil && mark(part.TypeName) { // its options may be those of an enum
				part.Type, part.Options, part.DefaultValue = descriptorpb.FieldDescriptorProto_TYPE_MESSAGE.Enum(), nil, nil
			}
		case *descriptorpb.MethodDescriptorProto:
			mark(part.InputType)
			mark(part.OutputType)
		}
		return nil
	})
}

// checkTypes returns an error if a method's messages have a type that no file defines. Leaving out
// such a field could hide an error in a response.
func checkTypes(method protoreflect.MethodDescriptor) error {
	type use struct {
		by protoreflect.Descriptor
		of protoreflect.Descriptor
	}
	seen := make(map[protoreflect.FullName]bool)
	for queue := []use{{method, method.Input()}, {method, method.Output()}}; len(queue) > 0; queue = queue[1:] {
		next := queue[0]
		if next.of.IsPlaceholder() {
			name := strings.TrimPrefix(string(next.of.FullName()), unknownPackage)
			err := fmt.Errorf("method %s needs the unknown type %s for %s", ShortName(method), name, next.by.FullName())
			if missing := missingImports(next.by.ParentFile()); len(missing) > 0 {
				err = fmt.Errorf("%w; cannot find the import %s: add its file to `proto`", err, strings.Join(missing, ", "))
			}
			return err
		}
		message, ok := next.of.(protoreflect.MessageDescriptor)
		if !ok || seen[message.FullName()] {
			continue
		}
		seen[message.FullName()] = true
		for _, f := range Items(message.Fields()) {
			if f.Message() != nil {
				queue = append(queue, use{f, f.Message()})
			} else if f.Enum() != nil {
				queue = append(queue, use{f, f.Enum()})
			}
		}
	}
	return nil
}

// missingImports returns the missing files whose types a file could use.
func missingImports(file protoreflect.FileDescriptor) (paths []string) {
	for queue := Items(file.Imports()); len(queue) > 0; queue = queue[1:] {
		if queue[0].IsPlaceholder() {
			paths = lists.AddOnce(paths, queue[0].Path())
		}
		queue = append(queue, lists.Filter(Items(queue[0].Imports()), func(i protoreflect.FileImport) bool { return i.IsPublic })...)
	}
	return paths
}
