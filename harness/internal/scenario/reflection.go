package scenario

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	reflection "google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"rift/harness/internal/attempt"
)

// services holds the description of each service, by name. All nodes of a run are assumed to agree
// on the methods and fields that scenarios use.
var services sync.Map

// describe returns the description of a service, from the node's reflection. So the harness needs
// none of the node's code. It also opens the client's connection.
func (c *Client) describe(ctx context.Context, name string) (_ protoreflect.ServiceDescriptor, err error) {
	if c.conn == nil {
		dial := func(ctx context.Context, address string) (net.Conn, error) {
			return attempt.Dial(ctx, c.Dialer, address, c.TLS)
		}
		c.conn, err = grpc.NewClient("passthrough:///"+c.Address,
			grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDisableRetry(), grpc.WithContextDialer(dial))
		if err != nil {
			return nil, err
		}
	}
	if known, ok := services.Load(name); ok {
		return known.(protoreflect.ServiceDescriptor), nil
	}
	found, err := resolve(ctx, c.conn, new(protoregistry.Files), name)
	service, ok := found.(protoreflect.ServiceDescriptor)
	if !ok {
		return nil, fmt.Errorf("describe %s: %w", name, err)
	}
	services.Store(name, service)
	return service, nil
}

// resolve returns the description of a symbol, and adds the files that it needs to known. It
// follows the types that a file uses, since etcd's files import each other under other names than
// they have.
func resolve(ctx context.Context, conn *grpc.ClientConn, known *protoregistry.Files, symbol string) (protoreflect.Descriptor, error) {
	if found, err := known.FindDescriptorByName(protoreflect.FullName(symbol)); err == nil {
		return found, nil
	}
	file, err := fileOf(ctx, conn, symbol)
	if err != nil {
		return nil, err
	}
	file.Dependency = nil
	for _, used := range typesIn(file.MessageType) {
		if strings.HasPrefix(used, file.GetPackage()+".") {
			continue
		}
		found, err := resolve(ctx, conn, known, used)
		if err != nil {
			return nil, err
		}
		if path := found.ParentFile().Path(); !slices.Contains(file.Dependency, path) {
			file.Dependency = append(file.Dependency, path)
		}
	}
	described, err := protodesc.NewFile(file, known)
	if err == nil {
		err = known.RegisterFile(described)
	}
	if err != nil {
		return nil, err
	}
	return known.FindDescriptorByName(protoreflect.FullName(symbol))
}

// typesIn returns the names of the messages and enums that fields refer to.
func typesIn(messages []*descriptorpb.DescriptorProto) (names []string) {
	for _, m := range messages {
		for _, f := range m.Field {
			if name, ok := strings.CutPrefix(f.GetTypeName(), "."); ok {
				names = append(names, name)
			}
		}
		names = append(names, typesIn(m.NestedType)...)
	}
	return names
}

// fileOf asks a server for the file that defines a symbol.
func fileOf(ctx context.Context, conn *grpc.ClientConn, symbol string) (*descriptorpb.FileDescriptorProto, error) {
	call, err := reflection.NewServerReflectionClient(conn).ServerReflectionInfo(ctx)
	if err != nil {
		return nil, err
	}
	request := &reflection.ServerReflectionRequest_FileContainingSymbol{FileContainingSymbol: symbol}
	_ = call.Send(&reflection.ServerReflectionRequest{MessageRequest: request}) // Recv has the error
	got, err := call.Recv()
	if err != nil {
		return nil, err
	}
	encoded := got.GetFileDescriptorResponse().GetFileDescriptorProto()
	if len(encoded) == 0 {
		return nil, fmt.Errorf("unknown symbol %s", symbol)
	}
	file := new(descriptorpb.FileDescriptorProto)
	return file, proto.Unmarshal(encoded[0], file)
}
