// Package command defines the commands that change the replicated state, and their encoding in the
// log. Nodes of different versions read the same log, so existing encodings must never change.
package command

import "time"

// An Op says what a command does to the state machine. The numbers are on disk: never change them.
type Op byte

const (
	OpPut     Op = 1 // key := value
	OpDelete  Op = 2 // remove key
	OpMember  Op = 3 // the node named by key serves HTTP at value
	OpCluster Op = 4 // the cluster is named value, unless it has a name already
	OpTxn     Op = 5 // apply Txn

	// Only in transactions.
	OpGet    Op = 6
	OpAppend Op = 7 // the key holds a JSON array: value, which is JSON, becomes its last element
	OpAdd    Op = 8 // the key holds an integer: add value

	opExpiringPut Op = 9  // only on disk: an opPut with a span
	OpElapse      Op = 10 // advance replicated time by Span
	opExtended    Op = 11 // only on disk: a command with extensions
	OpCompact     Op = 12 // compact up to the revision in value
	// open or renew session key with the time to live in value, or end it if value is empty
	OpSession Op = 13
	OpLease   Op = 15 // grant, renew or revoke lease key, as value says
	OpOnce    Op = 14 // apply the session write in value, at most once

	OpSpace  Op = 16 // set the quota and disk alarms to value
	OpFormat Op = 17 // every member understands the log format that value names
	OpShard  Op = 18 // value is a shard.Step as JSON

	OpAuth   Op = 64 // change the users and roles as value says
	OpAge    Op = 65 // advance the clock of tokens
	OpBehalf Op = 66 // apply the user's commands in value, if they are allowed
)

// A Condition must hold, inside the state machine, for a put, a delete or a transaction to take
// effect.
type Condition byte

const (
	Always  Condition = 0
	IfValue Condition = 1 // the key exists and holds PrevValue
	// the key was last changed at PrevRevision; 0 means that it does not exist
	IfRevision Condition = 2
	IfExists   Condition = 3
	// Target and Relation say how the key must compare to PrevValue or PrevRevision
	IfRelation Condition = 4
)

// A Command is one deterministic change of the state machine. It carries every input: applying it
// uses no clock, no randomness and no map order.
type Command struct {
	Op           Op
	Key, Value   string
	Condition    Condition
	PrevValue    string
	PrevRevision uint64
	// for OpPut, the time to live, or 0; for OpElapse, the time that has passed
	Span        time.Duration
	Txn         *Transaction // for OpTxn, which has no other fields
	ContentType string       // for OpPut; may be empty
	Lease       uint64       // for OpPut; 0 means none
	Owner       string       // for an OpLease that grants, the user who owns the lease; may be empty
	Target      Target
	Relation    Relation
	Flags       Flags
	Range       *Range // in a transaction, extends a get, delete or comparison to many keys
}

// Flags modify a command. The bits are on disk: never change them.
type Flags byte

// The first three flags apply to the operations of a transaction.
const (
	ReuseValue   Flags = 1 << iota // a put leaves the value of the key, which must exist
	ReuseLease                     // a put leaves the lease of the key, which must exist
	WithPrevious                   // a put or delete returns what it replaces
	KeepEvents                     // a compaction leaves the events of its own revision to watchers
)

// If returns f if set is true, and no flags otherwise.
func (f Flags) If(set bool) Flags {
	if set {
		return f
	}
	return 0
}

// An Entry is the content of one Raft log entry: the commands of many proposals in order, and the
// term in which their proposer believed itself leader (see state.Machine.ApplyBatch).
type Entry struct {
	Term     uint64
	Commands []Command
}

// A Transaction is applied atomically: Then if all comparisons hold, and Otherwise if not. A
// comparison is a get with a condition. Each operation sees the writes of earlier ones, and if one
// is refused, none takes effect. An operation may be a nested transaction, whose comparisons see
// none of the writes.
type Transaction struct {
	Compare, Then, Otherwise []Command
}

// ReadOnly reports whether the transaction can change nothing.
func (x *Transaction) ReadOnly() bool {
	for _, branch := range [][]Command{x.Then, x.Otherwise} {
		for i := range branch {
			if c := &branch[i]; c.Op != OpGet && (c.Op != OpTxn || !c.Txn.ReadOnly()) {
				return false
			}
		}
	}
	return true
}

// Lists returns the transaction's three lists of commands.
func (x *Transaction) Lists() [3]*[]Command { return [3]*[]Command{&x.Compare, &x.Then, &x.Otherwise} }

// A Target is the field that a comparison tests. The numbers are on disk: never change them.
type Target byte

const (
	TargetValue    Target = 1
	TargetRevision Target = 2 // at which the key was last changed
	TargetCreated  Target = 3
	TargetVersion  Target = 4
	TargetLease    Target = 5
)

// A Relation is the operator of a comparison. The numbers are on disk: never change them.
type Relation byte

const (
	RelationEqual   Relation = 1
	RelationUnequal Relation = 2
	RelationLess    Relation = 3
	RelationGreater Relation = 4
)

// known reports whether a log entry may have a command with this op by itself.
func (o Op) known() bool {
	switch o {
	case OpPut, OpDelete, OpMember, OpCluster, OpTxn, OpElapse, OpCompact, OpSession, OpLease, OpOnce, OpSpace, OpFormat, OpShard, OpAuth, OpAge, OpBehalf:
		return true
	}
	return false
}
