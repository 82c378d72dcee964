//go:build !wasip1

package grpcapi

import (
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"rift/node/audit"
	"rift/node/internal/api/grpccodec"
	"rift/node/internal/api/service"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/state"
	"rift/node/rpc"
)

// A manyStream is one client's KV.Many stream.
type manyStream struct {
	svc    *service.Service
	stream grpc.BidiStreamingServer[rpc.Requests, rpc.Answers]
	mu     sync.Mutex // serializes sends
}

// Many batches the requests of each message: one read round for all reads, and one log entry for
// all writes.
func (s kvService) Many(stream grpc.BidiStreamingServer[rpc.Requests, rpc.Answers]) error {
	c := &manyStream{svc: s.svc, stream: stream}
	var working sync.WaitGroup
	defer working.Wait()
	ended := make(chan struct{})
	defer close(ended)
	working.Go(func() {
		select {
		case <-s.svc.Closing:
			c.send(&rpc.Answers{Closing: true})
		case <-ended:
		}
	})
	for {
		in, err := stream.Recv()
		if err != nil { // the client has no more requests, or is gone
			return stream.Context().Err()
		}
		release, err := s.svc.Load.Accept(proto.Size(in))
		if err != nil {
			c.answer(grpccodec.Failures(in.Requests, s.svc.WithLeader(err)))
			continue
		}
		var reads, writes []*rpc.Request
		for _, r := range in.Requests {
			if r.GetPut() != nil {
				writes = append(writes, r)
			} else {
				reads = append(reads, r)
			}
		}
		working.Go(func() {
			defer release()
			var reading sync.WaitGroup
			if len(reads) > 0 && len(writes) > 0 {
				reading.Go(func() { c.handle("many reads", reads, c.read) })
				defer reading.Wait()
			} else if len(reads) > 0 {
				c.handle("many reads", reads, c.read)
			}
			if len(writes) > 0 {
				c.handle("many writes", writes, c.write)
			}
		})
	}
}

// handle runs requests with the default timeout, and sends their responses.
func (c *manyStream) handle(name string, requests []*rpc.Request, do func(context.Context, []*rpc.Request) []*rpc.Answer) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(c.stream.Context(), kv.DefaultTimeout)
	defer cancel()
	answers := do(ctx, requests)
	c.auditRefusals(ctx, name, requests, answers)
	c.answer(answers)
	c.svc.Metrics.Observe(name, "answered", time.Since(began))
}

// auditRefusals audits the requests that failed authentication or authorization.
func (c *manyStream) auditRefusals(ctx context.Context, name string, requests []*rpc.Request, answers []*rpc.Answer) {
	if !c.svc.Audit.Wants(audit.Refusal) {
		return
	}
	keys := map[uint64]string{}
	for _, r := range requests {
		keys[r.Id] = r.GetPut().GetKey() + r.GetRange().GetKey() // only one is set
	}
	for _, a := range answers {
		if f := a.GetFailure(); f != nil {
			c.svc.AuditRefusal(ctx, name, keys[a.Id], kv.Definite(kv.Code(f.Code), "%s", f.Message))
		}
	}
}

func (c *manyStream) answer(answers []*rpc.Answer) { c.send(&rpc.Answers{Answers: answers}) }

func (c *manyStream) send(a *rpc.Answers) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = c.stream.Send(a) // if it fails, the client is gone, and Recv says so
}

// read serves all linearizable reads from one state, and the others individually.
func (c *manyStream) read(ctx context.Context, requests []*rpc.Request) []*rpc.Answer {
	svc := c.svc
	answers := make([]*rpc.Answer, len(requests))
	var newest *state.State
	var err error
	for i, r := range requests {
		if r.GetRange() == nil {
			answers[i] = grpccodec.Failure(r, kv.Definite(kv.CodeBadRequest, "request %d: must be a range or a put", r.Id))
			continue
		}
		q, bad := grpccodec.ParseQuery(r.GetRange())
		var found *state.Answer
		switch {
		case bad != nil:
			answers[i] = grpccodec.Failure(r, svc.WithLeader(bad))
			continue
		case q.Reading != (state.Reading{}) || svc.Node.Peeks():
			answer, err := kvService{svc: svc}.Range(ctx, r.GetRange())
			if err != nil {
				answers[i] = grpccodec.Failure(r, svc.WithLeader(err))
			} else {
				answers[i] = &rpc.Answer{Id: r.Id, What: &rpc.Answer_Range{Range: answer}}
			}
			continue
		case newest == nil && err == nil:
			newest, err = svc.Node.View(ctx)
		}
		unreadable := err
		if unreadable == nil {
			found, unreadable = svc.Node.AnswerFrom(ctx, newest, &q)
		}
		if unreadable != nil {
			answers[i] = grpccodec.Failure(r, svc.WithLeader(unreadable))
			continue
		}
		answers[i] = &rpc.Answer{Id: r.Id, What: &rpc.Answer_Range{Range: grpccodec.RangeResponse(found)}}
	}
	return answers
}

// write commits all puts together, if this node is the leader.
func (c *manyStream) write(ctx context.Context, requests []*rpc.Request) []*rpc.Answer {
	svc := c.svc
	if err := svc.CheckOpen(); err != nil {
		return grpccodec.Failures(requests, svc.WithLeader(err))
	}
	if !svc.Node.Leader().Here {
		return grpccodec.Failures(requests, svc.WithLeader(kv.Definite(kv.CodeNotLeader, "this node is not the leader")))
	}
	var answers []*rpc.Answer
	var commands []command.Command
	var good []*rpc.Request
	for _, r := range requests {
		put, err := putCommand(r.GetPut())
		if err == nil && r.GetPut().Once != nil {
			err = kv.Definite(kv.CodeBadRequest, "once is not supported in KV.Many; use Put")
		}
		if err != nil {
			answers = append(answers, grpccodec.Failure(r, svc.WithLeader(err)))
			continue
		}
		commands, good = append(commands, put), append(good, r)
	}
	if len(good) == 0 {
		return answers
	}
	return append(answers, c.commit(ctx, good, commands)...)
}

// commit commits the commands of requests together. If some are denied, it commits the rest.
func (c *manyStream) commit(ctx context.Context, requests []*rpc.Request, commands []command.Command) (answers []*rpc.Answer) {
	svc := c.svc
	done, err := svc.CommitEach(ctx, commands...)
	if e := new(kv.Error); len(commands) > 1 && errors.As(err, &e) && e.Code == kv.CodePermissionDenied {
		refused, unknown := svc.Node.Judge(ctx, commands)
		if unknown != nil {
			return grpccodec.Failures(requests, svc.WithLeader(unknown))
		}
		var allowed []*rpc.Request
		var theirs []command.Command
		for i, r := range requests {
			if refused[i] != nil {
				answers = append(answers, grpccodec.Failure(r, svc.WithLeader(refused[i])))
			} else {
				allowed, theirs = append(allowed, r), append(theirs, commands[i])
			}
		}
		if requests = allowed; len(requests) == 0 {
			return answers
		}
		done, err = svc.CommitEach(ctx, theirs...)
	}
	for i, r := range requests {
		failed := err
		if err == nil {
			failed = done[i].Refusal()
		}
		if failed != nil {
			answers = append(answers, grpccodec.Failure(r, svc.WithLeader(failed)))
			continue
		}
		answers = append(answers, &rpc.Answer{Id: r.Id, What: &rpc.Answer_Put{Put: &rpc.PutResponse{Revision: done[i].Cluster, Existed: done[i].Existed}}})
	}
	return answers
}
