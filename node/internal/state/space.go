package state

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"rift/node/internal/command"
	"rift/node/internal/kv"
)

// A cluster that runs out of space refuses commands that would grow the state, but still serves
// reads, deletes, compaction and lease renewals. The leader replicates the free space, so every
// replica refuses the same commands. A refusal is therefore definite, and a retried session write
// still gets its first result.

// itemOverhead is the approximate memory of an item and its change, besides their strings. The
// strings count whether they are in memory or on disk.
const itemOverhead = 200

// size returns an item's contribution to State.Size.
func (it *item) size(key string) uint64 {
	return uint64(len(key) + it.value.Len() + len(it.contentType) + itemOverhead)
}

const spaceRecord recordKind = "room"

// setSpace applies an OpSpace.
func (t *transition) setSpace(c *command.Command) Result {
	t.keepRecord(spaceRecord, "", c.Value)
	if err := t.next.readSpace(c.Value); err != nil {
		panic(err) // as for any entry that cannot be read
	}
	return t.done()
}

// readSpaceRecord decodes spaceRecord into s.Space.
func (s *State) readSpaceRecord() error {
	kept, _ := s.record(spaceRecord, "")
	return s.readSpace(kept)
}

func (s *State) readSpace(kept string) error {
	s.Space = command.Space{}
	if kept == "" {
		return nil
	}
	if err := json.Unmarshal([]byte(kept), &s.Space); err != nil {
		return fmt.Errorf("decode the quota and disk alarms: %w", err)
	}
	return nil
}

// Alarms returns the active alarms: "quota", and "disk:" followed by a node ID. Full disks on a
// minority raise alarms, but the state may still grow.
func (s *State) Alarms() []string {
	alarms := []string{}
	if s.Space.Quota > 0 && s.Size >= s.Space.Quota {
		alarms = append(alarms, "quota")
	}
	for _, id := range s.Space.NearlyFull() {
		alarms = append(alarms, "disk:"+id)
	}
	return alarms
}

// full returns the error for commands that would grow the state, or nil if it may grow. It is
// called once per log entry, so that either all commands of a request are refused or none.
func (s *State) full() *kv.Error {
	if s.Space.Quota > 0 && s.Size >= s.Space.Quota {
		return kv.Definite(kv.CodeNoSpace, "the state has %d bytes, and the quota is %d; delete keys, then compact", s.Size, s.Space.Quota)
	}
	if len(s.Space.Short) > 0 {
		return kv.Definite(kv.CodeNoSpace, "the disk is nearly full on %s", strings.Join(s.Space.Short, ", "))
	}
	return nil
}

// grows reports whether a client's command can make the state grow.
func grows(c *command.Command) bool {
	some := func(list []command.Command) bool {
		return slices.ContainsFunc(list, func(c command.Command) bool { return grows(&c) })
	}
	switch c.Op {
	case command.OpPut, command.OpAppend, command.OpAdd:
		return true
	case command.OpTxn:
		return some(c.Txn.Then) || some(c.Txn.Otherwise)
	case command.OpLease:
		return c.GrantsLease()
	case command.OpSession:
		return c.Value != ""
	}
	return false
}
