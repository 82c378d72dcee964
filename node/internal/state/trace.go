package state

import (
	"context"
	"fmt"
	"hash/crc32"
	"log/slog"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// A Tracer logs a node's transitions in order, one line with msg=trace each: changes of role, term
// and vote, and applied entries. Rift's "invariants" checker reads these lines from all nodes, and
// checks that each term has at most one leader, that all nodes apply the same entries, and so on. A
// transition is logged after it is durable, if it has to be, and before any other node can learn of
// it. A nil Tracer logs nothing.
type Tracer struct{ Logger *slog.Logger }

// Write logs an event, with alternating keys and values.
func (t *Tracer) Write(event string, args ...any) {
	ctx := context.Background()
	if t == nil || !t.Logger.Enabled(ctx, slog.LevelInfo) {
		return
	}
	// Logger.Info would walk the stack to find its caller, which is slow in the simulation.
	r := slog.NewRecord(time.Now(), slog.LevelInfo, "trace", 0)
	r.AddAttrs(slog.String("event", event))
	r.Add(args...)
	_ = t.Logger.Handler().Handle(ctx, r) // like Logger.Info, which ignores the error
}

// applied logs applied entries, each as index:term:checksum, and the resulting state.
func (t *Tracer) applied(logs []*raft.Log, s *State) {
	if t == nil {
		return
	}
	var entries strings.Builder
	members := false
	for i, l := range logs {
		if i > 0 {
			entries.WriteByte(',')
		}
		fmt.Fprintf(&entries, "%d:%d:%08x", l.Index, l.Term, crc32.ChecksumIEEE(l.Data))
		members = members || l.Type == raft.LogConfiguration
	}
	t.state("apply", s, "entries", entries.String(), "members", members)
}

// state logs an event with the resulting state.
func (t *Tracer) state(event string, s *State, args ...any) {
	if t != nil {
		t.Write(event, append(args, "index", s.Index, "revision", s.Revision, "hash", fmt.Sprintf("%016x", s.fingerprint()))...)
	}
}
