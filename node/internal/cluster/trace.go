package cluster

import (
	"github.com/hashicorp/raft"

	"rift/node/internal/state"
)

// A roleTracer writes what a node is in its cluster: see Tracer.
type roleTracer struct{ *state.Tracer }

// started traces the start of the process, and whether the node has existing data.
func (t roleTracer) started(existing bool) { t.Write("start", "existing", existing) }

// term traces the start of a term.
func (t roleTracer) term(term uint64) { t.Write("term", "term", term) }

// vote traces a vote.
func (t roleTracer) vote(term uint64, candidate []byte) {
	t.Write("vote", "term", term, "candidate", string(candidate))
}

// follow traces Raft's current role, which completes the start, and every later one. Raft calls the
// filter synchronously on its main loop, so the term matches the role; a candidate enters its term
// a moment later. Once the storage has failed, roles mean nothing: the node is silent, and Raft
// may be in a term that was never stored.
func (t roleTracer) follow(r *raft.Raft, failed func() bool) {
	if t.Tracer == nil {
		return
	}
	t.Write("role", "role", r.State(), "term", r.CurrentTerm())
	r.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if role, ok := o.Data.(raft.RaftState); ok && !failed() {
			t.Write("role", "role", role, "term", r.CurrentTerm())
		}
		return false
	}))
}

// transferred traces a leadership transfer.
func (t roleTracer) transferred(to raft.ServerID) { t.Write("transfer", "to", string(to)) }
