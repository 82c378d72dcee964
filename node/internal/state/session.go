package state

import (
	"encoding/binary"
	"strconv"
	"time"

	"github.com/cespare/xxhash/v2"

	"rift/node/internal/codec"
	"rift/node/internal/command"
	"rift/node/internal/kv"
)

// A client that does not know whether a write has happened may repeat it only if it is then not
// done twice. That is what sessions are for (Ongaro's dissertation, 6.3): a session is a record in
// the state machine that has the number of the latest write and its answer. A write with the same
// number is answered from there, whichever node leads by then. So a session is for one write at a
// time; a client that makes several at once opens several sessions.
//
// A session ends when nothing was written in it for its time to live, which is replicated time
// (ttl.go). A write in a session that has ended is refused: it may have been done long ago.
const sessionRecord recordKind = "session"

// A session is what the state machine keeps of one.
type session struct {
	expires  uint64 // replicated time
	ttl      time.Duration
	sequence uint64 // of the latest write; 0: none yet
	request  uint64 // a digest of that write
	answer   string // its result, see appendResult
}

func (s *session) encode() string {
	b := binary.BigEndian.AppendUint64(nil, s.expires) // first, as in all records that end
	b = binary.AppendUvarint(b, uint64(s.ttl))
	b = binary.AppendUvarint(b, s.sequence)
	b = binary.BigEndian.AppendUint64(b, s.request)
	return string(append(b, s.answer...))
}

// session returns the session with an id; nil if there is none, or no more.
func (t *transition) session(id uint64) *session {
	kept, ok := t.record(sessionRecord, command.FormatID(id))
	if !ok {
		return nil
	}
	return readSession(id, kept)
}

func readSession(id uint64, kept string) *session {
	d := codec.NewDecoder([]byte(kept))
	s := &session{expires: d.Fixed(), ttl: time.Duration(d.Uvarint()), sequence: d.Uvarint(), request: d.Fixed()}
	if d.Failed() {
		panic("a session in the state machine cannot be read: " + command.FormatID(id))
	}
	s.answer = string(d.Rest())
	return s
}

// keepSession keeps a session for its time to live from now on.
func (t *transition) keepSession(id uint64, s *session) {
	s.expires = t.next.clock + uint64(s.ttl+ttlGrace)
	t.keepRecord(sessionRecord, command.FormatID(id), s.encode())
}

// changeSession opens the session that the key names, or, without a value, ends it.
func (t *transition) changeSession(c *command.Command) Result {
	if c.Value == "" {
		t.dropRecord(sessionRecord, c.Key)
		return t.done()
	}
	id, _ := strconv.ParseUint(c.Key, 16, 64)
	s := t.session(id)
	if s == nil && c.Condition == command.IfExists {
		return t.refuse(kv.CodeSessionExpired, "the session %s has ended, or never was", c.Key)
	}
	if s == nil || c.Condition == command.Always {
		s = &session{}
	}
	s.ttl = c.Duration()
	t.keepSession(id, s)
	return t.done()
}

// carryOutOnce carries out a write of a session, or gives the answer that it had when it was
// carried out.
func (t *transition) carryOutOnce(c *command.Command) Result {
	a, write := c.Attempted()
	s := t.session(a.Session)
	request := xxhash.Sum64String(c.Value)
	switch {
	case s == nil:
		return t.refuse(kv.CodeSessionExpired,
			"the session %s has ended, or never was; if this write was asked for before, nobody knows whether it happened", command.FormatID(a.Session))
	case a.Sequence == s.sequence && request == s.request:
		t.keepSession(a.Session, s)
		return resultOf(s.answer)
	case a.Sequence <= s.sequence:
		return t.refuse(kv.CodeSequenceUsed,
			"the session %s is at number %d, which was another write than this one with number %d", command.FormatID(a.Session), s.sequence, a.Sequence)
	}
	r := t.apply(write)
	if r.refused != nil {
		return r
	}
	answer := appendResult(nil, &r, a.Previous)
	if t.format() >= command.Format2 { // until then, older members must arrive at the same record
		answer = appendDetails(answer, &r)
	}
	s.sequence, s.request, s.answer = a.Sequence, request, string(answer)
	t.keepSession(a.Session, s)
	return r
}
