//go:build !wasip1

package api

import (
	"time"

	"google.golang.org/grpc"

	"rift/node/internal/state"
	"rift/node/rpc"
)

// watchService is package rpc's Watch.
type watchService struct {
	rpc.UnimplementedWatchServer
	srv *Server
}

// Watch sends changes as they come, until the client has had enough.
func (s watchService) Watch(r *rpc.WatchRequest, to grpc.ServerStreamingServer[rpc.WatchResponse]) error {
	want, err := WatchFrom(r)
	if err != nil {
		return err
	}
	w, err := s.srv.node.Watch(to.Context(), want)
	if err != nil {
		return err
	}
	defer w.Close()
	return SendEvents(to, w)
}

// WatchFrom returns the watch that a request asks for.
func WatchFrom(r *rpc.WatchRequest) (state.Watch, error) {
	keys, err := queryFrom(&rpc.RangeRequest{Key: r.Key, RangeEnd: r.RangeEnd})
	return state.Watch{From: keys.From, To: keys.To, Revision: r.StartRevision, Previous: r.Previous}, err
}

// SendEvents sends the events of a watcher until it fails or the client leaves.
func SendEvents(to grpc.ServerStream, w Watcher) error {
	ctx := to.Context()
	// from now on, nothing is missed
	if err := to.SendMsg(&rpc.WatchResponse{Revision: w.Heard()}); err != nil {
		return err
	}
	late := time.NewTimer(defaultProgress)
	defer late.Stop()
	for {
		part, err := w.NextBefore(ctx, late.C)
		if err != nil {
			return err
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		// encoded once for all streams: none of them compresses
		message, err := part.Encoded(func(part *state.Events) (any, error) {
			prepared := new(grpc.PreparedMsg)
			return prepared, prepared.Encode(to, eventsOf(part))
		})
		if err != nil {
			return err
		}
		if err := to.SendMsg(message); err != nil {
			return err
		}
		late.Reset(defaultProgress)
	}
}

// eventsOf is a part of a watch as gRPC has it. Without events it tells the client how far it is.
func eventsOf(part *state.Events) *rpc.WatchResponse {
	answer := &rpc.WatchResponse{Revision: part.Revision, Events: make([]*rpc.Event, len(part.Events))}
	for i := range part.Events {
		e := &part.Events[i]
		answer.Events[i] = &rpc.Event{Deleted: e.Type == "delete", Kv: keyValueOf(&e.Item)}
		if e.Previous != nil {
			answer.Events[i].Previous = keyValueOf(e.Previous)
		}
	}
	return answer
}
