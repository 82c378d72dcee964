package unary

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"google.golang.org/genproto/googleapis/rpc/code"
	reflection "google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"

	"rift/harness/internal/ops"
	"rift/internal/base/lists"
	"rift/internal/protofile"
)

// maxFiles limits the files that a server can make Reflect ask for.
const maxFiles = 200

// Reflect asks the server for the methods of the service that a name such as Shelf/Load means.
func (c *Conn) Reflect(ctx context.Context, name string, metadata http.Header) (protofile.Methods, error) {
	list, err := c.ask(ctx, metadata, &reflection.ServerReflectionRequest{MessageRequest: new(reflection.ServerReflectionRequest_ListServices)})
	if HasCode(err, code.Code_UNIMPLEMENTED) {
		return nil, ops.Misconfigured{Err: errors.New("the server has no reflection"), Fix: "name its .proto file with `proto:` in the system file"}
	} else if err != nil {
		return nil, err
	}
	services := lists.Map(list.GetListServicesResponse().GetService(), (*reflection.ServiceResponse).GetName)
	var questions []*reflection.ServerReflectionRequest
	for _, service := range lists.Filter(services, func(service string) bool { return protofile.Names(name, service) }) {
		questions = append(questions, &reflection.ServerReflectionRequest{
			MessageRequest: &reflection.ServerReflectionRequest_FileContainingSymbol{FileContainingSymbol: service},
		})
	}
	if len(questions) == 0 {
		return nil, ops.Misconfigured{Err: fmt.Errorf("no service has the method %s", name), Fix: fmt.Sprintf("use one of %q in `call:`", services)}
	}
	files := make(map[string]*descriptorpb.FileDescriptorProto)
	for i := 0; i < min(len(questions), maxFiles); i++ {
		if files[questions[i].GetFileByFilename()] != nil {
			continue
		}
		got, err := c.ask(ctx, metadata, questions[i])
		if err != nil {
			return nil, err
		}
		for _, encoded := range got.GetFileDescriptorResponse().GetFileDescriptorProto() {
			file := new(descriptorpb.FileDescriptorProto)
			if proto.Unmarshal(encoded, file) != nil || files[file.GetName()] != nil {
				continue
			}
			files[file.GetName()] = file
			for _, imported := range file.Dependency {
				questions = append(questions, &reflection.ServerReflectionRequest{
					MessageRequest: &reflection.ServerReflectionRequest_FileByFilename{FileByFilename: imported},
				})
			}
		}
	}
	// Servers often cannot describe the files that define their options.
	linked, err := protodesc.FileOptions{AllowUnresolvable: true}.NewFiles(&descriptorpb.FileDescriptorSet{File: slices.Collect(maps.Values(files))})
	if err != nil {
		return nil, ops.Misconfigured{Err: fmt.Errorf("invalid reflection: %w", err), Fix: "name the .proto file with `proto:` in the system file"}
	}
	return protofile.MethodsIn(linked), nil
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
