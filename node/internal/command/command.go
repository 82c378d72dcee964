// Package command has the commands that change the replicated state, and how the log has them, byte
// for byte. Nodes of several versions read the same log: what is there must never change.
package command

import "time"

// An Op says what a command does to the state machine. The numbers are on disk: never change them.
type Op byte

const (
	OpPut     Op = 1 // key := value
	OpDelete  Op = 2 // remove key
	OpMember  Op = 3 // the node named by key serves HTTP at value
	OpCluster Op = 4 // the cluster is named value, unless it has a name already
	OpTxn     Op = 5 // carry out txn

	// Only in transactions.
	OpGet    Op = 6
	OpAppend Op = 7 // the key holds a JSON array: value, which is JSON, becomes its last element
	OpAdd    Op = 8 // the key holds an integer: add value

	opExpiringPut Op = 9  // only on disk: an opPut with a span
	OpElapse      Op = 10 // so much time has passed
	opExtended    Op = 11 // only on disk: a command with extensions
	OpCompact     Op = 12 // forget the changes up to the revision that value names
	// the session that key names lives for as long as value says; without a value it ends
	OpSession Op = 13
	OpLease   Op = 15 // grant, keep or revoke the lease that key names, as value says
	OpOnce    Op = 14 // value is a write of a session: carry it out unless that has been done

	OpSpace  Op = 16 // value says how much space there is
	OpFormat Op = 17 // every member understands the log format that value names
	OpShard  Op = 18 // value is a shard.Step as JSON

	OpAuth   Op = 64 // change the users and roles as value says
	OpAge    Op = 65 // so much time has passed for tokens
	OpBehalf Op = 66 // value is somebody's commands: carry them out if that one may have it done
)

// A Condition must hold, inside the state machine, for a put, a delete or a transaction to take
// effect.
type Condition byte

const (
	Always  Condition = 0
	IfValue Condition = 1 // the key exists and holds prevValue
	// the key was last changed at prevRevision; 0: the key does not exist
	IfRevision Condition = 2
	IfExists   Condition = 3
	// target and relation say how prevValue or prevRevision compare to the key
	IfRelation Condition = 4
)

// A Command is one deterministic change of the state machine. It carries everything that the change
// depends on: applying it reads no clock, no random source and no map's order.
type Command struct {
	Op           Op
	Key, Value   string
	Condition    Condition
	PrevValue    string
	PrevRevision uint64
	// of opPut: how long the key lives, 0 for ever; of opElapse: how much time has passed
	Span        time.Duration
	Txn         *Transaction // of opTxn, which has nothing else
	ContentType string       // of the value of an opPut; it may be empty
	Lease       uint64       // that an opPut binds the key to; 0: none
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

// An Entry is the content of one raft log entry: the commands of many proposals, in order, and the
// term in which their proposer believed itself leader (hashicorp/raft issue 695: see
// machine.ApplyBatch).
type Entry struct {
	Term     uint64
	Commands []Command
}

// A Transaction is carried out at once by the state machine: if all comparisons hold, the
// operations of then, else those of otherwise. A comparison is a get with a condition. An operation
// sees the writes of those before it. If one of them is refused, none has happened. An
// operation may be another transaction, whose comparisons see none of the writes.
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

// Lists are the three lists of commands that make up a transaction.
func (x *Transaction) Lists() [3]*[]Command { return [3]*[]Command{&x.Compare, &x.Then, &x.Otherwise} }

// A Target is what a comparison looks at. The numbers are on disk: never change them.
type Target byte

const (
	TargetValue    Target = 1
	TargetRevision Target = 2 // at which the key was last changed
	TargetCreated  Target = 3
	TargetVersion  Target = 4
	TargetLease    Target = 5
)

// A Relation is how what is there must stand to what the comparison names. The numbers are on disk:
// never change them.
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
