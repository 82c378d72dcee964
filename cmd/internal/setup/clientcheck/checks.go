package clientcheck

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"time"

	"rift/internal/history/padding"
	"rift/workloads"
)

// A check is a property that must hold for any client with certain functions.
type check struct {
	what      string
	functions []string
	// the workloads that need it; empty: all that use these functions
	workloads []string
	harmless  bool // the client can be used without it
	optional  bool // a correct client may lack it, and then does without those workloads
	dead      bool // it needs a node that is down
	ordered   bool // it needs queues that keep their order
	lists     bool // the keys of its transactions are lists
	try       func(t *trial) error
}

// concerns reports whether a workload needs it.
func (c check) concerns(w workloads.Workload) bool {
	if len(c.workloads) > 0 {
		return slices.Contains(c.workloads, w.Name)
	}
	return len(lacking(c.functions, slices.Concat(w.Needs, w.Optional))) == 0
}

// registerTxns are the workloads whose transactions use registers.
var registerTxns = []string{"rw-register", "long-fork", "write-skew"}

var checks = []check{
	{what: "a key that was never written reads as null", functions: []string{"read", "write"}, try: func(t *trial) error {
		return t.play(step{"read", t.key(), "", "null"})
	}},
	{what: "a read returns the last value written to its key", functions: []string{"read", "write"}, try: func(t *trial) error {
		a, b := t.key(), t.key()
		return t.play(step{"write", a, "1", ""}, step{"write", b, "2", ""}, step{"read", a, "", "1"},
			step{"write", a, "3", ""}, step{"read", a, "", "3"}, step{"read", b, "", "2"})
	}},
	{what: "a cas writes if the current value matches", functions: []string{"read", "write", "cas"}, try: func(t *trial) error {
		k := t.key()
		return t.play(step{"write", k, "1", ""}, step{"cas", k, "[1,2]", ""}, step{"read", k, "", "2"})
	}},
	{what: "a cas returns mismatch and writes nothing if the value differs", functions: []string{"read", "write", "cas"}, try: func(t *trial) error {
		k := t.key()
		return t.play(step{"write", k, "1", ""}, step{"cas", k, "[2,3]", mismatch}, step{"read", k, "", "1"})
	}},
	{what: "a cas from null creates the key", functions: []string{"read", "write", "cas"}, harmless: true, try: func(t *trial) error {
		k := t.key()
		return t.play(step{"cas", k, "[null,1]", ""}, step{"read", k, "", "1"})
	}},
	{what: "a set lists the elements added to it", functions: []string{"add", "list"}, try: trySet},
	{
		what: "sets with different keys are separate", functions: []string{"add", "list"}, workloads: []string{"set-full", "prefix"}, optional: true,
		try: func(t *trial) error {
			const element = "1099511627775" // neither trySet nor a workload adds it
			return t.play(step{"add", t.key(), element, ""}, step{"list", t.key(), "", "[]"})
		},
	},
	{what: "a counter returns the sum of its increments", functions: []string{"increment", "read"}, try: func(t *trial) error {
		k := t.key()
		return t.play(step{"increment", k, "5", ""}, step{"increment", k, "-2", ""}, step{"read", k, "", "3"})
	}},
	{what: "a queue returns each value once", functions: []string{"enqueue", "dequeue", "drain"}, try: func(t *trial) error {
		k := t.key()
		return t.play(step{"enqueue", k, "1", ""}, step{"dequeue", k, "", "1"}, step{"enqueue", k, "2", ""}, step{"drain", k, "", "[2]"})
	}},
	{what: "a queue returns its oldest value first", functions: []string{"enqueue", "dequeue", "drain"}, ordered: true, try: func(t *trial) error {
		k := t.key()
		return t.play(step{"enqueue", k, "1", ""}, step{"enqueue", k, "2", ""}, step{"enqueue", k, "3", ""},
			step{"dequeue", k, "", "1"}, step{"drain", k, "", "[2,3]"})
	}},
	{what: "a drain returns a value that was abandoned", functions: []string{"enqueue", "abandon", "drain"}, try: func(t *trial) error {
		k := t.key()
		return t.play(step{"enqueue", k, "1", ""}, step{"abandon", k, "", "1"}, step{"drain", k, "", "[1]"})
	}},
	{what: "a log returns its records from an offset on", functions: []string{"send", "poll", "read-log"}, try: tryLog},
	{what: "a log keeps its committed offset", functions: []string{"send", "commit", "committed"}, try: func(t *trial) error {
		k := t.key()
		return t.play(step{"committed", k, "", "null"}, step{"send", k, "1001", ""}, step{"commit", k, "0", ""},
			step{"committed", k, "", "0"}, step{"commit", k, "1", ""}, step{"committed", k, "", "1"})
	}},
	{what: "a released lock can be acquired again", functions: []string{"acquire", "release"}, try: func(t *trial) error {
		k := t.key()
		return t.play(step{"acquire", k, "", ""}, step{"release", k, "", ""}, step{"acquire", k, "", ""}, step{"release", k, "", ""})
	}},
	{what: "the winner of an election leads until it resigns", functions: []string{"campaign", "resign", "leader"}, try: func(t *trial) error {
		k := t.key()
		term, err := t.call(step{f: "campaign", key: k})
		if err != nil {
			return &outcomeError{"campaign", err, "ok"}
		}
		return t.play(step{"leader", k, "", string(term)}, step{"resign", k, "", ""}, step{"leader", k, "", "null"})
	}},
	{what: "a key with a time to live can be read", functions: []string{"put-ttl", "read"}, try: func(t *trial) error {
		k := t.key()
		return t.play(step{"put-ttl", k, `[1,"1m"]`, ""}, step{"read", k, "", "1"})
	}},
	{what: "a read of the latest revision includes the last change", functions: []string{"revise", "read-at"}, try: func(t *trial) error {
		return tryChange(t, "read-at")
	}},
	{what: "a watch reports a change since the last watch", functions: []string{"revise", "watch"}, try: func(t *trial) error {
		return tryChange(t, "watch")
	}},
	{what: "a deleted key reads as null, and can be deleted again", functions: []string{"read", "write", "delete"}, try: func(t *trial) error {
		k := t.key()
		return t.play(step{"write", k, "1", ""}, step{"delete", k, "", ""}, step{"read", k, "", "null"}, step{"delete", k, "", ""})
	}},
	{what: "an empty string is stored as it is, or refused", functions: []string{"read", "write", "delete"}, try: func(t *trial) error {
		k := t.key()
		err := t.play(step{"write", k, `""`, ""})
		if Outcome(err) == fail {
			return t.play(step{"read", k, "", "null"})
		}
		return cmp.Or(err, t.play(step{"read", k, "", `""`}))
	}},
	{what: "a scan returns what changes have put and not deleted", functions: []string{"change", "scan"}, try: tryScan},
	{what: "an open watch delivers a put and a deletion", functions: []string{"change", "open-watch", "read-watches"}, try: tryStream},
	{what: "revoking a lease deletes its key", functions: []string{"change", "scan", "grant", "revoke"}, try: tryLease},
	{what: "generated identifiers are unique", functions: []string{"generate"}, try: func(t *trial) error {
		first, err := t.call(step{f: "generate"})
		if err != nil {
			return &outcomeError{"generate", err, "ok"}
		}
		if second, err := t.call(step{f: "generate"}); err == nil && same(string(first), string(second)) {
			return fmt.Errorf("generate returned %s twice", first)
		}
		return nil
	}},
	{what: "a transfer moves money from one account to another", functions: []string{"transfer", "balances"}, try: tryBank},
	{what: "a transaction can append to lists and read them", functions: []string{"txn"}, workloads: []string{"list-append"}, lists: true, try: func(t *trial) error {
		g := t.key()
		k := fmt.Sprintf("%q", g+".0")
		return t.play(step{"txn", g, `[["append",` + k + `,1]]`, `[["append",` + k + `,1]]`},
			step{"txn", g, `[["r",` + k + `,null],["append",` + k + `,2],["r",` + k + `,null]]`, `[["r",` + k + `,[1]],["append",` + k + `,2],["r",` + k + `,[1,2]]]`})
	}},
	{what: "a transaction can write and read registers", functions: []string{"txn"}, workloads: registerTxns, try: func(t *trial) error {
		g := t.key()
		k := fmt.Sprintf("%q", g+".1")
		return t.play(step{"txn", g, `[["r",` + k + `,null],["w",` + k + `,1]]`, `[["r",` + k + `,null],["w",` + k + `,1]]`},
			step{"txn", g, `[["r",` + k + `,null],["w",` + k + `,2],["r",` + k + `,null]]`, `[["r",` + k + `,1],["w",` + k + `,2],["r",` + k + `,2]]`})
	}},
	{what: "a select returns the rows whose values are in its range", functions: []string{"predicate-txn"}, try: trySelect},
	{what: "a replica reads a list that was never written as null", functions: []string{"replica-txn"}, lists: true, try: func(t *trial) error {
		g := t.key()
		read := fmt.Sprintf(`[["r",%q,null]]`, g+".0")
		return t.play(step{"replica-txn", g, read, read})
	}},
	{what: "an operation on a node that is down fails definitely", harmless: true, dead: true, try: tryDead},
	// It is the last, since a store may not survive it.
	{what: "values of up to a megabyte are stored whole, or refused", functions: []string{"read", "write"}, workloads: []string{"values"}, optional: true, try: tryLarge},
}

// tryLarge writes ever larger strings. The store must accept the smallest, and continue to serve
// after it has refused one.
func tryLarge(t *trial) error {
	for i, size := range []int{100, 4_000, 64_000, 1_000_000} {
		k, value := t.key(), strconv.Quote(padding.Value(i, size))
		expanded, _ := padding.Expand([]byte(value))
		if _, err := t.call(step{f: "write", key: k, value: string(expanded)}); err != nil && i == 0 {
			return &outcomeError{fmt.Sprintf("a write of %d bytes", size), err, "ok"}
		} else if err != nil {
			if next := t.play(step{"write", t.key(), "1", ""}); next != nil {
				return fmt.Errorf("a write of %d bytes failed (%v), and then %w", size, err, next)
			}
			return nil
		}
		if got, err := t.call(step{f: "read", key: k}); err != nil || !same(string(padding.Contract(got)), value) {
			return fmt.Errorf("a read of %d bytes returned %s", size, outcomeOf(padding.Contract(got), err))
		}
	}
	return nil
}

// trySelect writes three consecutive values, and selects the middle one. They are far above those
// of workloads, and differ for each key.
func trySelect(t *trial) error {
	g := t.key()
	n := 1<<40 + 4*int64(crc32.ChecksumIEEE([]byte(g)))
	selects := fmt.Sprintf(`[["select",[%d,%[1]d],%%s]]`, n+1)
	writes := fmt.Sprintf(`[["w",%q,%d],["w",%q,%d],["w",%q,%d]]`, g+".0", n, g+".1", n+1, g+".2", n+2)
	return t.play(step{"predicate-txn", g, fmt.Sprintf(selects, "null"), fmt.Sprintf(selects, "[]")},
		step{"predicate-txn", g, writes, writes},
		step{"predicate-txn", g, fmt.Sprintf(selects, "null"), fmt.Sprintf(selects, fmt.Sprintf("[[%q,%d]]", g+".1", n+1))})
}

// tryLog sends two records, whose offsets are up to the store.
func tryLog(t *trial) error {
	k := t.key()
	if err := t.play(step{"read-log", k, "", "[]"}, step{"poll", k, "0", "[]"}); err != nil {
		return err
	}
	var offsets [2]uint64
	var records [2]string
	for i, value := range []string{"1001", "1002"} {
		got, err := t.call(step{f: "send", key: k, value: value})
		if err != nil {
			return &outcomeError{"send", err, "ok"}
		}
		if json.Unmarshal(got, &offsets[i]) != nil || i > 0 && offsets[i] <= offsets[0] {
			return fmt.Errorf("send returned %s; expected the record's offset, an integer that grows with each send", got)
		}
		records[i] = fmt.Sprintf("[%d,%s]", offsets[i], value)
	}
	return t.play(step{"read-log", k, "", "[" + records[0] + "," + records[1] + "]"},
		step{"poll", k, fmt.Sprint(offsets[1]), "[" + records[1] + "]"}, step{"poll", k, fmt.Sprint(offsets[1] + 5), "[]"})
}

// trySet adds to the store's only set, which may not be empty.
func trySet(t *trial) error {
	list := func() (elements []json.RawMessage, err error) {
		got, err := t.call(step{f: "list"})
		if err != nil {
			return nil, &outcomeError{"list", err, "ok"}
		}
		if json.Unmarshal(got, &elements) != nil || elements == nil {
			return nil, fmt.Errorf("list returned %s; expected an array, or [] for an empty set", got)
		}
		return elements, nil
	}
	before, err := list()
	if err != nil {
		return err
	}
	const high = 1 << 40 // no workload adds this many elements
	first := fmt.Sprint(high + len(before))
	second := fmt.Sprint(high + len(before) + 1)
	if err := t.play(step{"add", "", first, ""}, step{"add", "", second, ""}); err != nil {
		return err
	}
	after, err := list()
	if err != nil {
		return err
	}
	for _, e := range []string{first, second} {
		if !slices.ContainsFunc(after, func(x json.RawMessage) bool { return same(string(x), e) }) {
			return fmt.Errorf("list returned %.200s, without the added element %s", after, e)
		}
	}
	if len(after) != len(before)+2 {
		return fmt.Errorf("list returned %d elements; expected %d", len(after), len(before)+2)
	}
	return nil
}

// tryBank looks at two accounts before and after a transfer.
func tryBank(t *trial) error {
	balances := func() (a map[string]int, err error) {
		got, err := t.call(step{f: "balances", value: `["a0","a1"]`})
		if err != nil {
			return nil, &outcomeError{"balances", err, "ok"}
		}
		if err := json.Unmarshal(got, &a); err != nil || a == nil {
			return nil, fmt.Errorf(`balances returned %.200s; expected an object such as {"a0":5,"a1":-5}`, got)
		}
		return a, nil
	}
	before, err := balances()
	if err != nil {
		return err
	}
	if err := t.play(step{"transfer", "", `{"from":"a0","to":"a1","amount":2}`, ""}); err != nil {
		return err
	}
	after, err := balances()
	if err == nil && (after["a0"] != before["a0"]-2 || after["a1"] != before["a1"]+2) {
		return fmt.Errorf("a transfer of 2 from a0 to a1 changed the balances from %v to %v", before, after)
	}
	return err
}

// tryChange calls f before and after a change, and looks for the change in the response. A watch
// may return before it sees the change, so it is retried.
func tryChange(t *trial, f string) error {
	k := t.key()
	if err := t.play(step{f: f}, step{f: "revise", value: fmt.Sprintf(`{"keys":[%q],"value":1}`, k)}); err != nil {
		return err
	}
	type change struct{ Key string }
	for start := time.Now(); ; {
		got, err := t.call(step{f: f})
		if err != nil {
			return &outcomeError{f, err, "ok"}
		}
		var answer struct{ Told []change }
		if json.Unmarshal(got, &answer) == nil && slices.Contains(answer.Told, change{k}) {
			return nil
		}
		if f != "watch" || time.Since(start) > t.Timeout {
			return fmt.Errorf(`%s returned %.200s; expected the key %s in "told"`, f, got, k)
		}
	}
}

// tryDead sends an operation to a node that is down.
func tryDead(t *trial) error {
	s := step{f: t.Functions[0], key: t.key()}
	if slices.Contains(t.Functions, "write") {
		s.f, s.value = "write", "1"
	} else if slices.Contains(t.Functions, "change") {
		s = step{f: "change", value: fmt.Sprintf(`{"put":{%q:"x"}}`, s.key)}
	}
	got, err := t.ask(t.Dead, s)
	switch outcome := outcomeOf(got, err); {
	case err == nil:
		return fmt.Errorf("%s returned %s; expected fail", s, outcome)
	case outcome != fail:
		return &outcomeError{s.String(), err, fail}
	}
	return nil
}
