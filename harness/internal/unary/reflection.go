package unary

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/code"
	reflection "google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"

	"rift/harness/internal/ops"
	"rift/internal/base/lists"
	"rift/internal/protofile"
)

// maxSymbols limits the types that a server can make Reflect ask for.
const maxSymbols = 10_000

// Reflect asks the server for the methods of the service that a name such as Shelf/Load means.
func (c *Conn) Reflect(ctx context.Context, name string, metadata http.Header) (protofile.Methods, error) {
	list, err := c.ask(ctx, metadata, &reflection.ServerReflectionRequest{MessageRequest: new(reflection.ServerReflectionRequest_ListServices)})
	if HasCode(err, code.Code_UNIMPLEMENTED) {
		return nil, ops.Misconfigured{Err: errors.New("the server has no reflection"), Fix: "name its .proto file with `proto:` in the system file"}
	} else if err != nil {
		return nil, err
	}
	services := lists.Map(list.GetListServicesResponse().GetService(), (*reflection.ServiceResponse).GetName)
	wanted := lists.Filter(services, func(service string) bool { return protofile.Names(name, service) })
	if len(wanted) == 0 {
		return nil, ops.Misconfigured{Err: fmt.Errorf("no service has the method %s", name), Fix: fmt.Sprintf("use one of %q in `call:`", services)}
	}
	all := fileSet{defines: make(map[string]string), uses: make(map[string][]string)}
	for i := 0; i < min(len(wanted), maxSymbols); i++ {
		if all.defines[wanted[i]] != "" {
			continue
		}
		got, err := c.ask(ctx, metadata, &reflection.ServerReflectionRequest{
			MessageRequest: &reflection.ServerReflectionRequest_FileContainingSymbol{FileContainingSymbol: strings.TrimPrefix(wanted[i], ".")},
		})
		if err != nil {
			return nil, err
		}
		for _, encoded := range got.GetFileDescriptorResponse().GetFileDescriptorProto() {
			if file := new(descriptorpb.FileDescriptorProto); proto.Unmarshal(encoded, file) == nil {
				wanted = lists.AddOnce(wanted, all.add(file)...)
			}
		}
	}
	methods, err := all.link()
	if err != nil {
		return nil, ops.Misconfigured{Err: fmt.Errorf("invalid reflection: %w", err), Fix: "name the .proto file with `proto:` in the system file"}
	}
	return methods, nil
}

// A fileSet links files by the types that they use. Servers often know a file by another name than
// the one in its imports.
type fileSet struct {
	files   []*descriptorpb.FileDescriptorProto
	defines map[string]string   // the file of each type
	uses    map[string][]string // the types of each file's fields and methods
}

// add adds a file unless it is known, and returns the types that it uses.
func (s *fileSet) add(file *descriptorpb.FileDescriptorProto) (uses []string) {
	if _, known := s.uses[file.GetName()]; known {
		return nil
	}
	var visit func(string, []*descriptorpb.DescriptorProto, []*descriptorpb.EnumDescriptorProto)
	visit = func(scope string, messages []*descriptorpb.DescriptorProto, enums []*descriptorpb.EnumDescriptorProto) {
		for _, e := range enums {
			s.defines[scope+"."+e.GetName()] = file.GetName()
		}
		for _, m := range messages {
			s.defines[scope+"."+m.GetName()], m.Extension = file.GetName(), nil
			uses = append(uses, lists.Map(m.Field, (*descriptorpb.FieldDescriptorProto).GetTypeName)...)
			visit(scope+"."+m.GetName(), m.NestedType, m.EnumType)
		}
	}
	visit(strings.TrimSuffix("."+file.GetPackage(), "."), file.MessageType, file.EnumType)
	for _, service := range file.Service {
		for _, m := range service.Method {
			uses = append(uses, m.GetInputType(), m.GetOutputType())
		}
	}
	uses = slices.DeleteFunc(uses, func(name string) bool { return name == "" })
	s.files, s.uses[file.GetName()] = append(s.files, file), uses
	return uses
}

func (s *fileSet) link() (protofile.Methods, error) {
	for _, file := range s.files {
		file.Dependency, file.PublicDependency, file.WeakDependency, file.Extension = nil, nil, nil, nil
		for _, used := range s.uses[file.GetName()] {
			if in := s.defines[used]; in != "" && in != file.GetName() {
				file.Dependency = lists.AddOnce(file.Dependency, in)
			}
		}
	}
	return protofile.Link(s.files)
}

// ask sends one request on a stream of its own. Both versions of reflection have the same messages.
func (c *Conn) ask(ctx context.Context, metadata http.Header, in *reflection.ServerReflectionRequest) (out *reflection.ServerReflectionResponse, err error) {
	for _, version := range []string{"v1", "v1alpha"} {
		out = new(reflection.ServerReflectionResponse)
		if err = c.Call(ctx, "/grpc.reflection."+version+".ServerReflection/ServerReflectionInfo", metadata, in, out); !HasCode(err, code.Code_UNIMPLEMENTED) {
			break
		}
	}
	return out, err
}
