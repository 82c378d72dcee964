package state

import "rift/node/internal/command"

// What follows works out commands on a state outside the state machine, as only bugs do.

// CompareOutside compares, and then drops the conditions. It returns the result of the first one
// that does not hold.
func (s *State) CompareOutside(commands []command.Command) (failed []Result) {
	for i := range commands {
		c := &commands[i]
		if c.Condition == command.Always {
			continue
		}
		old, exists := s.get(c.Key)
		if !holds(c, old, exists) {
			return []Result{{Existed: exists, value: old.value, Revision: old.modified(), Cluster: s.Revision}}
		}
		c.Condition = command.Always
	}
	return nil
}

// UpdateOutside turns the appends and adds of transactions into puts of what they would make of
// this state.
func (s *State) UpdateOutside(commands []command.Command) (failed []Result) {
	for i := range commands {
		if x := commands[i].Txn; x != nil {
			commands[i].Txn = &command.Transaction{Compare: x.Compare, Then: s.blindly(x.Then), Otherwise: s.blindly(x.Otherwise)}
		}
	}
	return nil
}

func (s *State) blindly(steps []command.Command) []command.Command {
	d := s.evaluate(&command.Transaction{Then: steps}, s.get)
	blind := make([]command.Command, len(steps))
	for i, c := range steps {
		// what is refused stays, and is refused again
		if (c.Op == command.OpAppend || c.Op == command.OpAdd) && i < len(d.Steps) {
			c.Op, c.Value = command.OpPut, d.Steps[i].Value
		}
		blind[i] = c
	}
	return blind
}

// Guess returns a function that carries out commands on a copy of the state, one after the other.
// Its results are sure to be those of the state machine if no command has a condition.
func (s *State) Guess() func(commands []command.Command) (results []Result, sure bool) {
	t := s.transition()
	return func(commands []command.Command) (results []Result, sure bool) {
		results, sure = make([]Result, len(commands)), true
		for i := range commands {
			sure = sure && commands[i].Condition == command.Always && commands[i].Op != command.OpTxn
			results[i] = t.apply(&commands[i])
		}
		return results, sure
	}
}

// ReadOneByOne works out a transaction that reads each key from another state.
func ReadOneByOne(x *command.Transaction, view func() (*State, error)) (*Outcome, uint64, error) {
	s, err := view()
	if err != nil {
		return nil, 0, err
	}
	d := s.evaluate(x, func(key string) (item, bool) {
		if err == nil {
			var now *State
			if now, err = view(); err == nil {
				s = now
			}
		}
		return s.get(key)
	})
	return &d.Outcome, s.Revision, err
}

// WriteUnderSnapshot works out a transaction on the state that view returns, and then has its
// writes committed if nobody else has changed their keys. Otherwise it starts again.
func WriteUnderSnapshot(x *command.Transaction, view func() (*State, error), commit func(*command.Transaction) (Result, error)) (Result, error) {
	for {
		s, err := view()
		if err != nil {
			return Result{}, err
		}
		d := s.evaluate(x, s.get)
		if d.Refused != nil || len(d.writes) == 0 {
			return Result{Cluster: s.Revision, Txn: &d.Outcome}, nil
		}
		done, err := commit(d.blind())
		if err != nil || done.Refusal() != nil {
			return done, err
		}
		if done.Txn.Succeeded {
			for i := range d.Steps {
				if d.Steps[i].Revision == d.revision {
					d.Steps[i].Revision = done.Cluster
				}
			}
			return Result{Applied: true, Cluster: done.Cluster, Txn: &d.Outcome}, nil
		}
	}
}

// blind is a transaction that does the same writes, if none of their keys has changed.
func (d *draft) blind() *command.Transaction {
	x := &command.Transaction{}
	for _, w := range d.writes {
		old, _ := d.before(w.key)
		x.Compare = append(x.Compare, command.Command{Op: command.OpGet, Key: w.key, Condition: command.IfRevision, PrevRevision: old.modified()})
		c := command.Command{Op: command.OpPut, Key: w.key, Value: w.value.String()}
		if !w.exists {
			c = command.Command{Op: command.OpDelete, Key: w.key}
		}
		x.Then = append(x.Then, c)
	}
	return x
}
