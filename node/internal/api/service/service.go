// Package service has the operations that the HTTP and gRPC servers share: writes, logins, leases,
// sessions and backups, with their audit records and request metrics.
package service

import (
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rift/node/audit"
	"rift/node/auth"
	"rift/node/internal/backup"
	"rift/node/internal/cluster"
	"rift/node/internal/command"
	"rift/node/internal/config"
	"rift/node/internal/kv"
	"rift/node/internal/load"
	"rift/node/internal/state"
)

// Parts are the dependencies of a Service besides its node.
type Parts struct {
	Audit   *audit.Log // nil if auditing is off
	Load    *load.Load
	Logger  *slog.Logger
	Expires func() uint64 // earliest certificate expiry as Unix time; 0 without TLS
	// Certifies reports whether the node's certificate has a host name; it may be nil.
	Certifies func(name string) bool
	Failed    func(error) // reports a fatal error of a server
}

// A Service carries out requests on a node, whichever protocol they arrived by.
type Service struct {
	Parts
	Node    *cluster.Node
	Config  *config.Config
	Metrics *Metrics
	Closing <-chan struct{} // closed when the service accepts no more requests
	Close   func()          // closes Closing; may be called more than once

	logins chan struct{} // a semaphore that limits concurrent password checks
}

// New returns the service of a node.
func New(config *config.Config, n *cluster.Node, p Parts) *Service {
	closing := make(chan struct{})
	return &Service{
		Parts: p, Node: n, Config: config, Metrics: newMetrics(),
		Closing: closing, Close: sync.OnceFunc(func() { close(closing) }),
		logins: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
	}
}

// CheckOpen returns an error once the service accepts no more requests.
func (s *Service) CheckOpen() error {
	select {
	case <-s.Closing:
		return kv.Definite(kv.CodeShuttingDown, "the node is shutting down")
	default:
		return nil
	}
}

// Encrypted reports whether the cluster uses TLS.
func (s *Service) Encrypted() bool { return s.Config.TLS != (config.TLS{}) }

// WithLeader returns a copy of an error that names the current leader.
func (s *Service) WithLeader(err error) *kv.Error {
	e := *kv.ErrorOf(err)
	if leader := s.Node.Leader(); e.Leader == nil && leader.ID != "" {
		e.Leader = &leader.Peer
	}
	return &e
}

// Commit commits the caller's commands on this node, which must be the leader. It returns an error
// if the first command is refused.
func (s *Service) Commit(ctx context.Context, commands ...command.Command) ([]state.Result, error) {
	results, err := s.CommitEach(ctx, commands...)
	if err != nil {
		return nil, err
	}
	if err := results[0].Refusal(); err != nil {
		return nil, err
	}
	return results, nil
}

// CommitOne is like Commit, for one command.
func (s *Service) CommitOne(ctx context.Context, c command.Command) (state.Result, error) {
	results, err := s.Commit(ctx, c)
	if err != nil {
		return state.Result{}, err
	}
	return results[0], nil
}

// CommitEach is like Commit, for independent commands: each result has its own refusal.
func (s *Service) CommitEach(ctx context.Context, commands ...command.Command) ([]state.Result, error) {
	results, err := s.Node.Commit(ctx, commands...)
	s.auditWrites(ctx, commands, results, err)
	return results, err
}

// WriteTransaction commits a transaction on this node, which must be the leader.
func (s *Service) WriteTransaction(ctx context.Context, x *command.Transaction) (state.Result, error) {
	done, err := s.Node.WriteTransaction(ctx, x)
	s.auditWrites(ctx, []command.Command{{Op: command.OpTxn, Txn: x}}, []state.Result{done}, err)
	if err == nil {
		err = done.Refusal()
	}
	return done, err
}

// DeleteRange deletes keys, and returns their number. With previous, it also returns their items.
func (s *Service) DeleteRange(ctx context.Context, from, to string, previous bool) (*state.Answer, error) {
	remove := command.Command{Op: command.OpDelete, Key: from, Range: &command.Range{To: to}, Flags: command.WithPrevious.If(previous)}
	done, err := s.WriteTransaction(ctx, &command.Transaction{Then: []command.Command{remove}})
	if err != nil {
		return nil, err
	}
	if done.Txn.Refused != nil {
		return nil, done.Txn.Refused
	}
	deleted := done.Txn.Steps[0].Range
	return &state.Answer{Items: deleted.Items, Count: deleted.Count, Revision: done.Cluster}, nil
}

// BeginBackup checks and audits the request for a backup of a state, and describes that state.
func (s *Service) BeginBackup(ctx context.Context, st *state.State) (backup.Info, error) {
	if err := s.Node.Rules(st).Allowed(ctx, (*auth.Policy).AllowAdmin); err != nil {
		return backup.Info{}, err
	}
	about := backup.Info{
		Cluster: st.Cluster, Node: s.Config.ID, Revision: st.Revision, Compacted: st.Compacted(),
		Keys: st.Len(), StateHash: fmt.Sprintf("%016x", st.Digest()), Version: s.Config.Version,
	}
	return about, s.AuditMember(ctx, "backup", "", nil)
}

// Metrics are the request metrics of a node.
type Metrics struct {
	Requests  *prometheus.HistogramVec // seconds, by route and outcome
	Forwarded prometheus.Counter
}

func newMetrics() *Metrics {
	return &Metrics{
		Requests: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "rift_request_seconds", Help: "Request latency, by route and outcome (ok or the error code).",
			Buckets: prometheus.ExponentialBuckets(0.0001, 2, 18),
		}, []string{"route", "outcome"}),
		Forwarded: prometheus.NewCounter(prometheus.CounterOpts{Name: "rift_forwarded_total", Help: "Requests forwarded to the leader."}),
	}
}

// Observe counts one request by its route and its outcome: "ok", or the error's code.
func (m *Metrics) Observe(route, outcome string, took time.Duration) {
	m.Requests.WithLabelValues(route, outcome).Observe(took.Seconds())
}
