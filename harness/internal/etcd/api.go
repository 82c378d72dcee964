package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"sync"
	"sync/atomic"
	"syscall"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/genproto/googleapis/rpc/code"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"rift/harness/internal/ops"
	"rift/harness/internal/unary"
	"rift/internal/protofile"
)

// An API remembers whether the nodes have the JSON gateway. The zero value has yet to find out. If
// it is nil, they have.
type API struct{ hasGateway, lacksGateway atomic.Bool }

func (a *API) isKnown() bool  { return a == nil || a.hasGateway.Load() || a.lacksGateway.Load() }
func (a *API) onlyGRPC() bool { return a != nil && a.lacksGateway.Load() && !a.hasGateway.Load() }

const statusPath = "maintenance/status"

// send sends one request, and decodes the response into out, unless out is nil.
func (c *client) send(ctx context.Context, r request, out any) error {
	switch {
	case c.api.onlyGRPC():
		return c.sendToGRPC(ctx, r, out)
	case c.api.isKnown():
		return c.sendToGateway(ctx, r, out)
	case r.path == statusPath:
		return c.probe(ctx, r, out)
	}
	if err := c.probe(ctx, request{path: statusPath, in: struct{}{}}, nil); !c.api.isKnown() {
		return ops.ChangedNothing(err)
	}
	return c.send(ctx, r, out)
}

// probe sends a request that changes nothing, and learns from it whether there is a gateway. A node
// that is starting may serve gRPC first, so the gateway gets a second try.
func (c *client) probe(ctx context.Context, r request, out any) error {
	responded := func(err error) bool { return err == nil || errors.As(err, new(*refusal)) }
	err := c.sendToGateway(ctx, r, out)
	if !responded(err) && ctx.Err() == nil && !errors.Is(err, syscall.ECONNREFUSED) {
		overGRPC := c.sendToGRPC(ctx, r, out)
		if !responded(overGRPC) {
			return err
		}
		if err = c.sendToGateway(ctx, r, out); !responded(err) {
			c.api.lacksGateway.Store(true)
			return overGRPC
		}
	}
	if responded(err) {
		c.api.hasGateway.Store(true)
	}
	return err
}

// methods returns the gRPC method behind each path of the gateway.
var methods = sync.OnceValue(func() map[string]protoreflect.MethodDescriptor {
	all := make(map[string]protoreflect.MethodDescriptor)
	for _, m := range []proto.Message{new(pb.PutRequest), new(v3lockpb.LockRequest), new(v3electionpb.LeaderRequest)} {
		for _, service := range protofile.Items(m.ProtoReflect().Descriptor().ParentFile().Services()) {
			for _, method := range protofile.Items(service.Methods()) {
				all[proto.GetExtension(method.Options(), annotations.E_Http).(*annotations.HttpRule).GetPost()] = method
			}
		}
	}
	return all
})

// sendToGRPC does what the gateway would.
func (c *client) sendToGRPC(ctx context.Context, r request, out any) error {
	method := methods()["/v3/"+r.path]
	if method == nil {
		return &refusal{Message: "no method for " + r.path, Code: int(code.Code_UNIMPLEMENTED)}
	}
	in, got := dynamicpb.NewMessage(method.Input()), dynamicpb.NewMessage(method.Output())
	text, err := json.Marshal(r.in)
	if err = cmp.Or(err, protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(text, in)); err != nil {
		return ops.ChangedNothing(err)
	}
	metadata := http.Header{"Hasleader": {"true"}}
	if r.token != "" {
		metadata.Set("Token", r.token)
	}
	err = c.direct.Invoke(ctx, protofile.Path(method), metadata, in, got)
	if status, ok := errors.AsType[*unary.Status](err); ok {
		return &refusal{Message: status.Message, Code: int(status.Code)}
	} else if err != nil || out == nil {
		return err
	}
	return decode(got, out)
}

// decode converts a message to the type in which the gateway's JSON is read.
func decode(m proto.Message, out any) error {
	text, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(m)
	return cmp.Or(err, json.Unmarshal(text, out))
}

// isUnimplemented reports whether a node lacks the method of a request.
func isUnimplemented(err error) bool {
	refused, ok := errors.AsType[*refusal](err)
	return ok && refused.Code == int(code.Code_UNIMPLEMENTED)
}
