package web

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/code"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"rift/harness/internal/ops"
	"rift/harness/internal/unary"
	"rift/internal/base/lists"
	"rift/internal/protofile"
	"rift/internal/systemfile"
)

// A gRPC response is read like one of HTTP, with its message as JSON. These errors count as the
// statuses that have a meaning by default, and all others as 500.
var httpStatuses = map[code.Code]int{
	code.Code_NOT_FOUND: http.StatusNotFound, code.Code_UNAUTHENTICATED: http.StatusUnauthorized, code.Code_PERMISSION_DENIED: http.StatusForbidden,
}

// call is like [client.do] for a gRPC call, but does not classify its response.
func (c *client) call(ctx context.Context, r *request, values map[string]string) (response, error) {
	filled := r.fill(values)
	method, err := c.method(ctx, r, filled.Header)
	if err != nil {
		return response{}, ops.ChangedNothing(err)
	}
	in, err := protofile.FromJSON(method.Input(), filled.Body)
	if err != nil {
		return response{}, ops.ChangedNothing(ops.Misconfigured{Err: fmt.Errorf("%.200s", err), Fix: "correct the `body:` of " + r.Path})
	}
	out := dynamicpb.NewMessage(method.Output())
	err = c.grpc.Invoke(ctx, protofile.Path(method), filled.Header, in, out)
	if status, ok := errors.AsType[*unary.Status](err); ok {
		return response{status: cmp.Or(httpStatuses[status.Code], http.StatusInternalServerError), body: []byte(status.Message), grpc: status.Code.String()}, nil
	}
	return response{status: http.StatusOK, body: protofile.ToJSON(out), grpc: code.Code_OK.String(), refusal: r.refusalIn(out)}, err
}

// usualRefusal matches the names that errors usually have in a oneof.
var usualRefusal = regexp.MustCompile(`(?i)^(?:err|fail|redirect|reject|retry|busy|unavailable|timeout|(?:not|no|wrong)_?leader)`)

// refusalIn returns the name of the field in a response's oneof that is an error, or "". Such a
// field may be an empty message. For a read, any alternative to the value is one.
func (r *request) refusalIn(m protoreflect.Message) string {
	holdsValue := func(f protoreflect.FieldDescriptor) bool { return strings.HasPrefix(r.Value+".", "."+f.TextName()+".") }
	reads := r.tells() && r.function != ownOperation && r.function != ownCheck
	for _, oneof := range protofile.Items(m.Descriptor().Oneofs()) {
		set := m.WhichOneof(oneof)
		if set == nil || oneof.Fields().Len() < 2 || holdsValue(set) || r.function == view {
			continue
		}
		name := set.TextName()
		if slices.Contains(r.Error, "."+name) || usualRefusal.MatchString(name) || reads && slices.ContainsFunc(protofile.Items(oneof.Fields()), holdsValue) {
			return name
		}
	}
	return ""
}

// method returns that of a call, from the file's .proto files or else from the server.
func (c *client) method(ctx context.Context, r *request, metadata http.Header) (_ protoreflect.MethodDescriptor, err error) {
	if known := r.method.Load(); known != nil {
		return *known, nil
	}
	var all protofile.Methods
	if description := c.driver.file.Client.Proto; description != nil {
		all, err = protofile.Open(description)
	} else {
		all, err = c.grpc.Reflect(ctx, r.Path, metadata)
	}
	if err != nil {
		return nil, err
	}
	found, err := findMethod(all, r.Request)
	if err != nil {
		return nil, ops.Misconfigured{Err: err, Fix: "correct the call of " + r.Path}
	}
	r.method.Store(&found)
	return found, nil
}

// CheckCall returns an error if a request is a gRPC call that does not fit the file's .proto files.
// paths are further ones in its response.
func CheckCall(f systemfile.File, q systemfile.Request, paths ...string) error {
	if !q.IsCall() || f.Client.Proto == nil {
		return nil
	}
	all, err := protofile.Open(f.Client.Proto)
	if err == nil {
		_, err = findMethod(all, q, paths...)
	}
	return err
}

// findMethod returns the method of a call, if its messages have the fields that the call names. A
// misspelled one would look like a missing key.
func findMethod(all protofile.Methods, q systemfile.Request, paths ...string) (protoreflect.MethodDescriptor, error) {
	method, err := all.Find(q.Path)
	if err != nil {
		return nil, err
	}
	for _, path := range slices.Concat(paths, q.Error, slices.Sorted(maps.Keys(q.Requires)), []string{q.Value, q.Version, q.ID, q.Term, q.Revision, q.Hash}) {
		steps, _ := parsePlace(path, nil) // newRequest reports an error
		in := method.Output()
		for _, s := range steps {
			if len(s.name) != 1 || !protofile.HasFields(in) {
				continue
			}
			field, err := protofile.Field(in, s.name[0].text)
			if err != nil {
				return nil, err
			}
			in = field.Message()
		}
	}
	return method, protofile.CheckFields(method.Input(), q.Body)
}

// withCodes returns some patterns, in which the name of a gRPC code matches only that code, or an
// error in a message that is just that name. The text of another error may quote the name.
func withCodes(patterns []string) []string {
	if patterns == nil {
		return nil
	}
	return lists.Map(patterns, func(pattern string) string {
		for _, name := range code.Code_name {
			if pattern == name || pattern != strings.ToLower(pattern) && strings.EqualFold(pattern, strings.ReplaceAll(name, "_", "")) {
				return fmt.Sprintf("^gRPC %s:|^%s$", name, pattern)
			}
		}
		return pattern
	})
}
