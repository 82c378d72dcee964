//go:build !wasip1

package api

import (
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"rift/node/audit"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/state"
	"rift/node/rpc"
)

// A conversation is a client's stream of requests, and that of their answers.
type conversation struct {
	srv    *Server
	stream grpc.BidiStreamingServer[rpc.Requests, rpc.Answers]
	mu     sync.Mutex // held while something is sent
}

// Many carries out what comes together as one: one round for all reads, and one log entry for all
// writes.
func (s kvService) Many(stream grpc.BidiStreamingServer[rpc.Requests, rpc.Answers]) error {
	c := &conversation{srv: s.srv, stream: stream}
	var working sync.WaitGroup
	defer working.Wait()
	ended := make(chan struct{})
	defer close(ended)
	working.Go(func() {
		select {
		case <-s.srv.closing:
			c.send(&rpc.Answers{Closing: true})
		case <-ended:
		}
	})
	for {
		in, err := stream.Recv()
		if err != nil { // the client has no more requests, or is gone
			return stream.Context().Err()
		}
		release, err := s.srv.Load.Accept(proto.Size(in))
		if err != nil {
			c.answer(failures(in.Requests, s.srv.explained(err)))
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
				reading.Go(func() { c.carryOut("many reads", reads, c.read) })
				defer reading.Wait()
			} else if len(reads) > 0 {
				c.carryOut("many reads", reads, c.read)
			}
			if len(writes) > 0 {
				c.carryOut("many writes", writes, c.write)
			}
		})
	}
}

// carryOut gives requests the default deadline, and sends their answers.
func (c *conversation) carryOut(name string, requests []*rpc.Request, do func(context.Context, []*rpc.Request) []*rpc.Answer) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(c.stream.Context(), defaultTimeout)
	defer cancel()
	answers := do(ctx, requests)
	c.auditRefusals(ctx, name, requests, answers)
	c.answer(answers)
	c.srv.metrics.request(name, "answered", time.Since(began))
}

// auditRefusals writes down which requests were refused for who asks.
func (c *conversation) auditRefusals(ctx context.Context, name string, requests []*rpc.Request, answers []*rpc.Answer) {
	if !c.srv.Audit.Wants(audit.Refusal) {
		return
	}
	keys := map[uint64]string{}
	for _, r := range requests {
		keys[r.Id] = r.GetPut().GetKey() + r.GetRange().GetKey() // one of them
	}
	for _, a := range answers {
		if f := a.GetFailure(); f != nil {
			c.srv.auditRefusal(ctx, name, keys[a.Id], kv.Definite(kv.Code(f.Code), "%s", f.Message))
		}
	}
}

func (c *conversation) answer(answers []*rpc.Answer) { c.send(&rpc.Answers{Answers: answers}) }

func (c *conversation) send(a *rpc.Answers) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = c.stream.Send(a) // if it fails, the client is gone, and Recv says so
}

// failures answers all requests with one error.
func failures(requests []*rpc.Request, e *kv.Error) []*rpc.Answer {
	answers := make([]*rpc.Answer, len(requests))
	for i, r := range requests {
		answers[i] = refusal(r, e)
	}
	return answers
}

func refusal(r *rpc.Request, e *kv.Error) *rpc.Answer {
	f := failureOf(e)
	f.Message = e.Message
	return &rpc.Answer{Id: r.Id, What: &rpc.Answer_Failure{Failure: f}}
}

// read answers all linearizable reads from one state. The others are read one by one.
func (c *conversation) read(ctx context.Context, requests []*rpc.Request) []*rpc.Answer {
	srv := c.srv
	answers := make([]*rpc.Answer, len(requests))
	var newest *state.State
	var err error
	for i, r := range requests {
		q, bad := queryFrom(r.GetRange())
		var found *state.Answer
		switch {
		case bad != nil:
			answers[i] = refusal(r, srv.explained(bad))
			continue
		case q.Reading != (state.Reading{}) || srv.node.Peeks():
			answer, err := kvService{srv: srv}.Range(ctx, r.GetRange())
			if err != nil {
				answers[i] = refusal(r, srv.explained(err))
			} else {
				answers[i] = &rpc.Answer{Id: r.Id, What: &rpc.Answer_Range{Range: answer}}
			}
			continue
		case newest == nil && err == nil:
			newest, err = srv.node.View(ctx)
		}
		unreadable := err
		if unreadable == nil {
			found, unreadable = srv.node.AnswerFrom(ctx, newest, &q)
		}
		if unreadable != nil {
			answers[i] = refusal(r, srv.explained(unreadable))
			continue
		}
		answers[i] = &rpc.Answer{Id: r.Id, What: &rpc.Answer_Range{Range: rangeAnswer(found)}}
	}
	return answers
}

// write has all puts carried out together, if this node is the leader.
func (c *conversation) write(ctx context.Context, requests []*rpc.Request) []*rpc.Answer {
	srv := c.srv
	if err := srv.shuttingDown(); err != nil {
		return failures(requests, srv.explained(err))
	}
	if !srv.node.Leader().Here {
		return failures(requests, srv.explained(kv.Definite(kv.CodeNotLeader, "this node is not the leader")))
	}
	var answers []*rpc.Answer
	var commands []command.Command
	var good []*rpc.Request
	for _, r := range requests {
		put, err := putCommand(r.GetPut())
		if err == nil && r.GetPut().Once != nil {
			err = kv.Definite(kv.CodeBadRequest, "once: not among many; use Put")
		}
		if err != nil {
			answers = append(answers, refusal(r, srv.explained(err)))
			continue
		}
		commands, good = append(commands, put), append(good, r)
	}
	if len(good) == 0 {
		return answers
	}
	return append(answers, c.commit(ctx, good, commands)...)
}

// commit has the commands of requests carried out together. If whoever asks may not have all of
// them, those that he may.
func (c *conversation) commit(ctx context.Context, requests []*rpc.Request, commands []command.Command) (answers []*rpc.Answer) {
	srv := c.srv
	done, err := srv.commitEach(ctx, commands...)
	if e := new(kv.Error); len(commands) > 1 && errors.As(err, &e) && e.Code == kv.CodePermissionDenied {
		refused, unknown := srv.node.Judge(ctx, commands)
		if unknown != nil {
			return failures(requests, srv.explained(unknown))
		}
		var allowed []*rpc.Request
		var theirs []command.Command
		for i, r := range requests {
			if refused[i] != nil {
				answers = append(answers, refusal(r, srv.explained(refused[i])))
			} else {
				allowed, theirs = append(allowed, r), append(theirs, commands[i])
			}
		}
		if requests = allowed; len(requests) == 0 {
			return answers
		}
		done, err = srv.commitEach(ctx, theirs...)
	}
	for i, r := range requests {
		failed := err
		if err == nil {
			failed = done[i].Refusal()
		}
		if failed != nil {
			answers = append(answers, refusal(r, srv.explained(failed)))
			continue
		}
		answers = append(answers, &rpc.Answer{Id: r.Id, What: &rpc.Answer_Put{Put: &rpc.PutResponse{Revision: done[i].Cluster, Existed: done[i].Existed}}})
	}
	return answers
}
