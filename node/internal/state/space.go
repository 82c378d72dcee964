package state

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"rift/node/internal/command"
	"rift/node/internal/kv"
)

// A cluster that runs out of space refuses what would make it grow, and does the rest: reads,
// deletes, compaction, leases that are kept alive. The leader logs how much space there is, and the
// state machine of every replica refuses the same commands. So a refusal is definite, and a
// repeated write of a session still gets its first answer.

// itemOverhead is about what an item takes in memory besides its texts, with the change that made
// it. The texts count whether they are in memory or on the disk.
const itemOverhead = 200

// size is what an item counts for in the size of a state.
func (it *item) size(key string) uint64 {
	return uint64(len(key) + it.value.Len() + len(it.contentType) + itemOverhead)
}

const spaceRecord recordKind = "room"

// setSpace keeps what the leader has logged.
func (t *transition) setSpace(c *command.Command) Result {
	t.keepRecord(spaceRecord, "", c.Value)
	if err := t.next.readSpace(c.Value); err != nil {
		panic(err) // as for any entry that cannot be read
	}
	return t.done()
}

// readSpaceRecord makes the record of the space ready for use.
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
		return fmt.Errorf("read how much space there is: %w", err)
	}
	return nil
}

// Alarms returns where space runs out: "quota", and "disk:" with the id of a node. The disks of a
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

// full returns the error of commands that would make the state grow; nil if it may grow. It is
// asked once for each log entry, so that the commands of one request are all refused, or none.
func (s *State) full() *kv.Error {
	if s.Space.Quota > 0 && s.Size >= s.Space.Quota {
		return kv.Definite(kv.CodeNoSpace, "the state has %d bytes, and the quota is %d; delete keys, and compact", s.Size, s.Space.Quota)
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
		return c.Value[0] == command.LeaseGrant || c.Value[0] == command.LeaseCreate
	case command.OpSession:
		return c.Value != ""
	}
	return false
}
