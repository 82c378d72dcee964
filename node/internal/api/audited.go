package api

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"

	"rift/node/audit"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/peers"
	"rift/node/internal/state"
)

// headerClient is where a request came from that another node passes on.
const headerClient = peers.HeaderClient

// An origin is where a request came from, and the node that passed it on, if one did.
type origin struct{ from, via string }

type originKey struct{}

func (o origin) within(ctx context.Context) context.Context {
	return context.WithValue(ctx, originKey{}, o)
}

// A nodeAddr is the address of a connection that was made with a node's certificate.
type nodeAddr struct{ net.Addr }

type nodeConnKey struct{}

// markNode notes in a connection's context that another node has made it.
func markNode(ctx context.Context, conn net.Conn) context.Context {
	if _, ok := conn.RemoteAddr().(nodeAddr); ok {
		return context.WithValue(ctx, nodeConnKey{}, true)
	}
	return ctx
}

// originOf is what a request says of its origin. Where nodes have certificates, only they are
// believed that they pass on what others ask.
func (srv *Server) originOf(r *http.Request) origin {
	via, client := r.Header.Get(peers.HeaderForwardedBy), r.Header.Get(headerClient)
	if via == "" || client == "" || srv.encrypted() && r.Context().Value(nodeConnKey{}) == nil {
		return origin{from: r.RemoteAddr}
	}
	return origin{client, via}
}

// event is what the audit log has in common of all that is asked for.
func (srv *Server) event(ctx context.Context, c audit.Class, action, key string, err error) audit.Event {
	o, _ := ctx.Value(originKey{}).(origin)
	e := audit.Event{Class: c, Action: action, Key: key, Outcome: "ok", Definite: true, From: o.from, Via: o.via}
	if who, _ := srv.node.Machine.State().Claimant(ctx); who != nil {
		e.User = who.User
	}
	if err != nil {
		failed := kv.ErrorOf(err)
		e.Outcome, e.Definite = string(failed.Code), failed.Definite
	}
	return e
}

// refuses reports whether an error is about who asks.
func refuses(err error) bool {
	e := new(kv.Error)
	return errors.As(err, &e) && (e.Code == kv.CodeUnauthenticated || e.Code == kv.CodeTokenExpired || e.Code == kv.CodePermissionDenied)
}

// auditRefusal writes down that a request was refused for who made it, unless that has been done.
func (srv *Server) auditRefusal(ctx context.Context, action, key string, err error) {
	if !srv.Audit.Wants(audit.Refusal) || !refuses(err) || kv.ErrorOf(err).Audited {
		return
	}
	e := srv.event(ctx, audit.Refusal, action, key, err)
	e.Reason = kv.ErrorOf(err).Message
	srv.Audit.Write(e)
}

// auditLogin writes down that somebody asked for a token. The error is returned, marked.
func (srv *Server) auditLogin(ctx context.Context, user string, err error) error {
	if srv.Audit.Wants(audit.Login) && (err == nil || refuses(err)) {
		e := srv.event(ctx, audit.Login, "login", "", err)
		e.User = strings.ToValidUTF8(user[:min(len(user), 64)], "?")
		srv.Audit.Write(e)
		if failed := new(kv.Error); errors.As(err, &failed) {
			failed.Audited = true
		}
	}
	return err
}

// auditMember writes down what somebody wanted done with a node of the cluster. The error is
// returned.
func (srv *Server) auditMember(ctx context.Context, action, id string, err error) error {
	if srv.Audit.Wants(audit.Members) && !refuses(err) {
		srv.Audit.Write(srv.event(ctx, audit.Members, action, id, err))
	}
	return err
}

// auditWrites writes down what became of commands. What is refused for who asks, auditRefusal
// writes down.
func (srv *Server) auditWrites(ctx context.Context, commands []command.Command, results []state.Result, err error) {
	if refuses(err) || !srv.Audit.Wants(audit.Data) && !srv.Audit.Wants(audit.Users) {
		return
	}
	var events []audit.Event
	for i := range commands {
		failed, done := err, state.Result{}
		if err == nil {
			done = results[i]
			failed = done.OutcomeError()
		}
		if refuses(failed) {
			continue
		}
		class := audit.Data
		if commands[i].Op == command.OpAuth {
			class = audit.Users
		}
		if !srv.Audit.Wants(class) {
			continue
		}
		for _, d := range done.Deeds(&commands[i]) {
			e := srv.event(ctx, class, d.Action, d.Key, failed)
			e.Revision = done.Cluster
			events = append(events, e)
		}
	}
	if len(events) > 0 {
		srv.Audit.Write(events...)
	}
}

// commit has this node, as the leader, carry out commands of whoever asks. If the first one is
// refused, that is the error.
func (srv *Server) commit(ctx context.Context, commands ...command.Command) ([]state.Result, error) {
	results, err := srv.commitEach(ctx, commands...)
	if err != nil {
		return nil, err
	}
	if err := results[0].Refusal(); err != nil {
		return nil, err
	}
	return results, nil
}

// commitOne is commit for one command.
func (srv *Server) commitOne(ctx context.Context, c command.Command) (state.Result, error) {
	results, err := srv.commit(ctx, c)
	if err != nil {
		return state.Result{}, err
	}
	return results[0], nil
}

// commitEach is commit for commands that have nothing to do with each other: each result has its
// own refusal.
func (srv *Server) commitEach(ctx context.Context, commands ...command.Command) ([]state.Result, error) {
	results, err := srv.node.Commit(ctx, commands...)
	srv.auditWrites(ctx, commands, results, err)
	return results, err
}

// writeTransaction has this node, as the leader, carry out a transaction.
func (srv *Server) writeTransaction(ctx context.Context, x *command.Transaction) (state.Result, error) {
	done, err := srv.node.WriteTransaction(ctx, x)
	srv.auditWrites(ctx, []command.Command{{Op: command.OpTxn, Txn: x}}, []state.Result{done}, err)
	if err == nil {
		err = done.Refusal()
	}
	return done, err
}
