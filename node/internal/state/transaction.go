package state

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/values"
)

// The limits of a transaction.
const (
	MaxSteps = 128 // compares and operations in all
	// bytes of all values in its answer; as JSON they are at most six times as long
	maxResults = 8 << 20
)

// Evaluate evaluates a read-only transaction.
func (s *State) Evaluate(x *command.Transaction) *Outcome {
	if refused := cmp.Or(s.checkOwned(&command.Command{Op: command.OpTxn, Txn: x}), s.CheckPastReads(x)); refused != nil {
		return &Outcome{Refused: refused}
	}
	if !s.fits(x) {
		return &Outcome{Refused: tooManyKeys(s.maxKeys())}
	}
	return &s.evaluate(x, s.get).Outcome
}

// A draft is a transaction that has been evaluated but not applied. Sessions store the messages of
// its errors, so they must not change; see Outcome.Refused.
type draft struct {
	Outcome
	base     *State // before the transaction
	before   func(key string) (item, bool)
	revision uint64         // of all the writes
	writes   []write        // in their order; the last one of a key counts
	last     map[string]int // the place of each key's last write
	size     int            // bytes of all values in the answer
}

// A write is the effect of a transaction on one key.
type write struct {
	key string
	item
	exists bool
}

// evaluate evaluates a transaction against the state. It reads single keys with get, which is s.get
// unless the node has a planted bug.
func (s *State) evaluate(x *command.Transaction, get func(key string) (item, bool)) *draft {
	d := &draft{base: s, before: get, revision: s.Revision + 1}
	d.Outcome = d.run(x)
	return d
}

// run chooses a branch of a transaction, and evaluates its operations.
func (d *draft) run(x *command.Transaction) Outcome {
	o := Outcome{Succeeded: true}
	for i := range x.Compare {
		o.Succeeded = o.Succeeded && d.holds(&x.Compare[i])
	}
	name, steps := "then", x.Then
	if !o.Succeeded {
		name, steps = "else", x.Otherwise
	}
	o.Steps = make([]StepAnswer, 0, len(steps))
	for i := range steps {
		answer, err := d.step(&steps[i])
		if err != nil {
			o.Refused = kv.ErrorOf(err)
			o.Refused.Message = fmt.Sprintf("%s[%d]: %s", name, i, o.Refused.Message)
			break
		}
		o.Steps = append(o.Steps, answer)
	}
	return o
}

// get returns what an operation of the transaction sees under key.
func (d *draft) get(key string) (item, bool) {
	if i, ok := d.last[key]; ok {
		return d.writes[i].item, d.writes[i].exists
	}
	return d.before(key)
}

// step evaluates one operation.
func (d *draft) step(c *command.Command) (StepAnswer, error) {
	switch {
	case c.Op == command.OpTxn:
		nested := d.run(c.Txn)
		if nested.Refused != nil {
			return StepAnswer{}, nested.Refused
		}
		return StepAnswer{Txn: &nested}, nil
	case c.Range != nil:
		found, err := d.rangeStep(c)
		return StepAnswer{Key: c.Key, Range: found}, err
	}
	return d.keyStep(c)
}

// keyStep evaluates an operation on one key.
func (d *draft) keyStep(c *command.Command) (StepAnswer, error) {
	it, exists := d.get(c.Key)
	var previous *kv.Item
	if exists && c.Flags&command.WithPrevious != 0 {
		previous = new(it.shown(c.Key))
		d.size += it.value.Len()
	}
	switch {
	case !exists && c.Flags&(command.ReuseValue|command.ReuseLease) != 0:
		return StepAnswer{}, kv.Definite(kv.CodeKeyNotFound, "there is no key %q whose value or lease could be kept", c.Key)
	case c.Op == command.OpDelete && exists:
		it, exists = item{}, false
		d.write(write{key: c.Key})
	case c.Op != command.OpDelete && c.Op != command.OpGet:
		value, refused := newValue(c, it.value, exists)
		if refused != nil {
			return StepAnswer{}, refused
		}
		it, exists = successor(c, it, d.revision), true
		it.value = values.Of(value)
		d.write(write{c.Key, it, true})
	}
	answer := stepAnswerOf(c.Key, it, exists)
	answer.Previous = previous
	return answer, d.charge(it.value.Len())
}

// charge counts bytes of values against the limit of the answer.
func (d *draft) charge(bytes int) error {
	if d.size += bytes; d.size > maxResults {
		return kv.Definite(kv.CodeTooLarge, "the values of the answer are longer than %d bytes", maxResults)
	}
	return nil
}

func (d *draft) write(w write) {
	if d.last == nil {
		d.last = map[string]int{}
	}
	d.last[w.key] = len(d.writes)
	d.writes = append(d.writes, w)
}

// newValue returns the value that a put, an append or an add writes.
func newValue(c *command.Command, old values.Value, exists bool) (value string, refused *kv.Error) {
	switch c.Op {
	case command.OpAppend:
		if value = appendElement(old.String(), exists, c.Value); value == "" {
			return "", kv.Definite(kv.CodeOperationRefused, "append: the key %q holds no JSON array", c.Key)
		}
	case command.OpAdd:
		sum, err := add(old.String(), exists, c.Value)
		if err != nil {
			return "", kv.Definite(kv.CodeOperationRefused, "add: the key %q: %v", c.Key, err)
		}
		value = strconv.FormatInt(sum, 10)
	default:
		value = c.Value
		if c.Flags&command.ReuseValue != 0 {
			value = old.String()
		}
	}
	if len(value) > kv.MaxValue {
		return "", kv.Definite(kv.CodeTooLarge, "the value of %q would be longer than %d bytes", c.Key, kv.MaxValue)
	}
	return value, nil
}

// appendElement appends an element to a JSON array; a missing one is empty. It returns "" if there
// is no array.
func appendElement(array string, exists bool, element string) string {
	const space = " \t\r\n"
	if !exists {
		return "[" + element + "]"
	}
	array = strings.Trim(array, space)
	if !strings.HasPrefix(array, "[") || !json.Valid([]byte(array)) {
		return ""
	}
	head := strings.TrimRight(array[:len(array)-1], space)
	if head != "[" {
		head += ","
	}
	return head + element + "]"
}

// add returns the sum of two integers in decimal; a missing first one is 0.
func add(old string, exists bool, delta string) (int64, error) {
	if !exists {
		old = "0"
	}
	a, err := strconv.ParseInt(old, 10, 64)
	if err != nil {
		return 0, errors.New("it holds no 64-bit integer")
	}
	b, err := strconv.ParseInt(delta, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%q is no 64-bit integer", delta)
	}
	if b > 0 && a > math.MaxInt64-b || b < 0 && a < math.MinInt64-b {
		return 0, fmt.Errorf("%d and %d is out of a 64-bit integer's range", a, b)
	}
	return a + b, nil
}

// transact applies a transaction: all of its writes at one new revision, or none.
func (t *transition) transact(x *command.Transaction) Result {
	s := t.view()
	d := s.evaluate(x, s.get)
	for i := 0; i < len(d.writes) && d.Refused == nil; i++ {
		d.Refused = t.requireLease(d.writes[i].lease)
	}
	if t.defects.DirtyAbort && (!d.Succeeded || d.Refused != nil) {
		t.leaveHalf(x, d)
	}
	if d.Refused == nil {
		t.keep(d.revision, d.writes, d.last)
	}
	return Result{Applied: d.Refused == nil, Cluster: t.next.Revision, Txn: &d.Outcome}
}

// keep applies the writes at a revision. Of several writes to a key, it applies only the one that
// last points to.
func (t *transition) keep(revision uint64, writes []write, last map[string]int) {
	for i, w := range writes {
		t.next.Revision = revision
		switch {
		case last[w.key] > i: // it is written again
		case w.exists:
			t.set(w.key, w.item)
		default:
			t.remove(w.key, revision)
		}
	}
}

// related reports whether a command's IfRelation holds. All numbers of a missing key are 0, and no
// comparison with its value holds.
func related(c *command.Command, it item, exists bool) bool {
	var order int
	switch c.Target {
	case command.TargetValue:
		if !exists {
			return false
		}
		order = strings.Compare(it.value.String(), c.PrevValue)
	case command.TargetRevision:
		order = cmp.Compare(it.modified(), c.PrevRevision)
	case command.TargetCreated:
		order = cmp.Compare(it.created, c.PrevRevision)
	case command.TargetVersion:
		order = cmp.Compare(it.version, c.PrevRevision)
	case command.TargetLease: // signed, as in etcd
		order = cmp.Compare(int64(it.lease), int64(c.PrevRevision))
	default:
		return false
	}
	switch c.Relation {
	case command.RelationEqual:
		return order == 0
	case command.RelationUnequal:
		return order != 0
	case command.RelationLess:
		return order < 0
	case command.RelationGreater:
		return order > 0
	default:
		return false
	}
}

// holds reports whether the command's condition allows it, given the key's current item.
func holds(c *command.Command, old item, exists bool) bool {
	switch c.Condition {
	case command.IfValue:
		return exists && old.value.Is(c.PrevValue)
	case command.IfRevision:
		return old.modified() == c.PrevRevision // a missing key has revision 0
	case command.IfExists:
		return exists
	case command.IfRelation:
		return related(c, old, exists)
	default:
		return true
	}
}

// holds reports whether a comparison held before the transaction. One of a range must hold for each
// key in it; an empty range counts as a missing key.
func (d *draft) holds(c *command.Command) bool {
	if c.Range == nil {
		old, exists := d.before(c.Key)
		return holds(c, old, exists)
	}
	empty := true
	for _, it := range d.base.items(rangeOf(c), d.base.Revision) {
		if !holds(c, *it, true) {
			return false
		}
		empty = false
	}
	return !empty || holds(c, item{}, false)
}
