package protofile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"rift/internal/base/lists"
	"rift/internal/base/yamlconf"
)

// Methods are those of some services, sorted by their full names.
type Methods []protoreflect.MethodDescriptor

// opened has the results of [Open] by their descriptions.
var opened sync.Map

// Open returns the methods in an encoded FileDescriptorSet.
func Open(description []byte) (Methods, error) {
	if all, ok := opened.Load(string(description)); ok {
		return all.(Methods), nil
	}
	var set descriptorpb.FileDescriptorSet
	if err := proto.Unmarshal(description, &set); err != nil {
		return nil, err
	}
	all, err := Link(set.File)
	if err == nil {
		opened.Store(string(description), all)
	}
	return all, err
}

// Link returns the methods in some files. They need not define every type that they use.
func Link(set []*descriptorpb.FileDescriptorProto) (all Methods, _ error) {
	files, err := protodesc.FileOptions{AllowUnresolvable: true}.NewFiles(&descriptorpb.FileDescriptorSet{File: set})
	if err != nil {
		return nil, err
	}
	for file := range files.RangeFiles {
		for _, service := range Items(file.Services()) {
			all = append(all, Items(service.Methods())...)
		}
	}
	slices.SortFunc(all, func(a, b protoreflect.MethodDescriptor) int { return cmp.Compare(a.FullName(), b.FullName()) })
	return all, nil
}

// Items returns the elements of one of protoreflect's lists.
func Items[T any](list interface {
	Len() int
	Get(int) T
},
) (all []T) {
	for i := range list.Len() {
		all = append(all, list.Get(i))
	}
	return all
}

// Path returns that of a method's requests: "/shelf.Shelf/Load".
func Path(m protoreflect.MethodDescriptor) string {
	return fmt.Sprintf("/%s/%s", m.Parent().FullName(), m.Name())
}

// ShortName returns the name of a method without its package: "Shelf/Load".
func ShortName(m protoreflect.MethodDescriptor) string {
	return fmt.Sprintf("%s/%s", m.Parent().Name(), m.Name())
}

// Names reports whether a name such as Shelf/Load, with or without a package, can mean a method of
// the service with some full name.
func Names(name, service string) bool {
	given, _, _ := strings.Cut(strings.TrimPrefix(name, "/"), "/")
	return strings.HasSuffix("."+service, "."+given)
}

// Find returns the unary method with such a name, if all the types in its messages are known.
func (all Methods) Find(name string) (protoreflect.MethodDescriptor, error) {
	found := lists.Filter(all, func(m protoreflect.MethodDescriptor) bool {
		return Names(name, string(m.Parent().FullName())) && strings.HasSuffix(name, "/"+string(m.Name()))
	})
	switch {
	case len(all) == 0:
		return nil, fmt.Errorf("unknown method %q: no service is described", name)
	case len(found) == 0:
		return nil, fmt.Errorf("unknown method %q%s", name, yamlconf.Hint(name, lists.Map(all, ShortName)))
	case len(found) > 1:
		return nil, fmt.Errorf("ambiguous method %q: must be one of %s", name, lists.Join(found, ", ", Path))
	case found[0].IsStreamingClient() || found[0].IsStreamingServer():
		return nil, fmt.Errorf("method %s has a stream: use a unary method, or write a client program", name)
	}
	if err := checkTypes(found[0]); err != nil {
		return nil, err
	}
	return found[0], nil
}
