package state

import "rift/node/internal/command"

// operations are the ops that a log entry may hold, and what each does to the state machine.
// Whoever adds one gives it a number in command.go, a line here, a file of its own, and, unless
// only the role root may have it done, a case in permit. A new op needs no change of the encoding:
// it can keep its parameters in the command's value, in any form, and what it
// replicates in records.
var operations = [...]func(t *transition, c *command.Command) Result{
	command.OpPut:     (*transition).change,
	command.OpDelete:  (*transition).change,
	command.OpMember:  (*transition).member,
	command.OpCluster: (*transition).name,
	command.OpTxn:     func(t *transition, c *command.Command) Result { return t.transact(c.Txn) },
	command.OpElapse:  func(t *transition, c *command.Command) Result { return t.letPass(c.Span) },
	command.OpCompact: (*transition).forgetHistory,
	command.OpSession: (*transition).changeSession,
	command.OpLease:   (*transition).changeLease,
	command.OpSpace:   (*transition).setSpace,
	command.OpFormat:  (*transition).setFormat,
	command.OpShard:   (*transition).stepShard,
	command.OpAuth:    (*transition).changeAuth,
	command.OpAge:     (*transition).age,
}

// apply carries out one command.
func (t *transition) apply(c *command.Command) Result {
	if c.Op == command.OpOnce { // which applies another one
		return t.carryOutOnce(c)
	}
	if refused := t.next.checkOwned(c); refused != nil && !(t.defects.StaleMap && refused.Shard != nil) {
		return Result{Cluster: t.next.Revision, refused: refused}
	}
	if t.full != nil && grows(c) {
		return Result{Cluster: t.next.Revision, refused: t.full}
	}
	return operations[c.Op](t, c)
}
