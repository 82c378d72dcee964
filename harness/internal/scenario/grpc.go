package scenario

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

// openGRPC starts a call of a method, and sends its first message.
func (s *session) openGRPC(ctx context.Context, name, message string) (stream, error) {
	service, methodName, _ := strings.Cut(name, "/")
	described, err := s.describe(ctx, service)
	if err != nil {
		return stream{}, err
	}
	method := described.Methods().ByName(protoreflect.Name(methodName))
	if method == nil {
		return stream{}, fmt.Errorf("unknown method %s", name)
	}
	if s.token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+s.token)
	}
	call, err := s.conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: method.IsStreamingClient(), ServerStreams: method.IsStreamingServer()}, "/"+name)
	if err != nil {
		return stream{}, err
	}
	opened := stream{
		send: func(text string) error {
			m, err := messageOf(method.Input(), text)
			if err == nil {
				err = call.SendMsg(m)
			}
			if errors.Is(err, io.EOF) {
				return nil // RecvMsg has the reason
			}
			return err
		},
		recv: func() (response, error) {
			m := dynamicpb.NewMessage(method.Output())
			if err := call.RecvMsg(m); err != nil {
				return failureOf(err, described.ParentFile()), nil
			}
			return response{body: fieldsOf(m)}, nil
		},
	}
	return opened, opened.send(message)
}

// failureOf returns the response for a gRPC error: the code in its Failure if the file defines that
// message, and else etcd's text.
func failureOf(err error, file protoreflect.FileDescriptor) response {
	s := status.Convert(err)
	if described := file.Messages().ByName("Failure"); described != nil {
		for _, detail := range s.Proto().GetDetails() {
			if m := dynamicpb.NewMessage(described); detail.MessageName() == described.FullName() && proto.Unmarshal(detail.Value, m) == nil {
				fields := fieldsOf(m)
				fields["message"] = s.Message()
				code, _ := fields["code"].(string)
				return response{failure: code, decided: slices.Contains(decidedCodes, code), body: fields}
			}
		}
	}
	text := strings.TrimPrefix(s.Message(), "etcdserver: ")
	decided := slices.Contains([]codes.Code{codes.InvalidArgument, codes.NotFound, codes.PermissionDenied, codes.FailedPrecondition}, s.Code())
	return response{failure: text, decided: decided && text != "not capable" && text != "not leader"}
}
