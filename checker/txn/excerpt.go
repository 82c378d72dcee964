package txn

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// This file abbreviates transactions and lists, without omitting anything that proves a finding.

// core is what proves a finding: micro-operations, by index, and versions.
type core struct{ ops, versions []int32 }

// core finds what shows a finding; contacts are those of its edges.
func (a *analysis) core(f finding, contacts []contact) core {
	c := core{versions: f.about}
	for _, x := range contacts {
		if x.before != nobody {
			c.ops = append(c.ops, x.before, x.after)
			c.versions = append(c.versions, x.link.from, x.link.to)
		}
	}
	if len(contacts) > 0 {
		return c
	}
	for _, t := range f.txns {
		ops, first := a.record.of(t)
		found := 0
		for i, op := range ops {
			same := func(v int32) bool { return a.versions.key[v] == op.key() }
			if found < shown && slices.ContainsFunc(f.about, same) {
				c.ops = append(c.ops, int32(first)+int32(i))
				found++
			}
		}
	}
	return c
}

// excerpt returns the indexes of a transaction's micro-operations. If there are more than limit, it
// returns those of the core, and others up to limit. Each nobody marks a gap.
func (a *analysis) excerpt(txn int32, c core, limit int) (places []int32) {
	ops, first := a.record.of(txn)
	spare := limit
	for i := range ops {
		if slices.Contains(c.ops, int32(first)+int32(i)) {
			spare--
		}
	}
	for i := range ops {
		at := int32(first) + int32(i)
		switch _, absent := a.missedBy(ops[i]); {
		case slices.Contains(c.ops, at):
			places = append(places, at)
		case absent: // a select misses many rows that do not matter
		case len(ops) <= limit:
			places = append(places, at)
		case spare > 0:
			spare--
			places = append(places, at)
		case len(places) == 0 || places[len(places)-1] != nobody:
			places = append(places, nobody)
		}
	}
	return places
}

// opsText formats an excerpt of a transaction.
func (a *analysis) opsText(txn int32, c core, limit int) string {
	var texts []string
	for _, at := range a.excerpt(txn, c, limit) {
		if at == nobody {
			texts = append(texts, "…")
			continue
		}
		texts = append(texts, a.opText(a.ops[at], c.versions))
	}
	return strings.Join(texts, ", ")
}

// opText formats a micro-operation; about lists the versions that matter.
func (a *analysis) opText(op microOp, about []int32) string {
	key := bareKey(a.names.keys[op.key()])
	switch s, selected := a.predicateOf(op); {
	case selected && op.arg == noValue:
		return fmt.Sprintf("select %d..%d lacks %s", s.from, s.to, key)
	case selected:
		return fmt.Sprintf("select %d..%d has %s %s", s.from, s.to, key, a.readText(op, about))
	case !op.isWrite():
		return "r " + key + " " + a.readText(op, about)
	case a.kind == Register:
		return "w " + key + " " + clip(a.names.text(op.arg))
	}
	return "append " + key + " " + clip(a.names.text(op.arg))
}

// readText formats what a read saw. For a long list it shows the elements that matter with their
// neighbors, or else the newest ones.
func (a *analysis) readText(op microOp, about []int32) string {
	if a.kind == Register {
		return clip(a.names.text(op.arg))
	}
	list := a.elements(op)
	show := make([]bool, len(list))
	around := func(at, before int) {
		for i := max(0, at-before); i <= min(at+1, len(list)-1); i++ {
			show[i] = true
		}
	}
	found := false
	for i, e := range list {
		if slices.Contains(about, e) {
			around(i, 2)
			found = true
		}
	}
	if !found {
		around(len(list)-1, 3)
	}
	var texts []string
	for i, e := range list {
		if show[i] || len(list) <= shown {
			texts = append(texts, clip(a.names.text(a.value[e])))
		} else if i == 0 || show[i-1] {
			texts = append(texts, "…")
		}
	}
	return "[" + strings.Join(texts, " ") + "]"
}

// plainKey matches keys that are unambiguous without quotes.
var plainKey = regexp.MustCompile(`^"[\pL_][\pL\d_.:/-]*"$`)

// bareKey is a key, given as JSON, as micro-operations show it.
func bareKey(key string) string {
	if plainKey.MatchString(key) {
		key = key[1 : len(key)-1]
	}
	return clip(key)
}

// legible undoes escapes that JSON does not need.
var legible = strings.NewReplacer(`\u003c`, "<", `\u003e`, ">", `\u0026`, "&")

// clipped is how many characters of a key or a value are shown.
const clipped = 28

// clip removes the middle of a long string, since its ends are what distinguish it.
func clip(text string) string {
	text = legible.Replace(text)
	if len(text) <= clipped || utf8.RuneCountInString(text) <= clipped {
		return text
	}
	runes := []rune(text)
	return string(runes[:clipped/2-1]) + "…" + string(runes[len(runes)-clipped/2:])
}

// txnName returns the name of a finding's i-th transaction, counting from 0.
func txnName(i int) string { return "T" + strconv.Itoa(i+1) }

// left reports whether the i-th of n transactions is left out of a text that shows a few from
// each end.
func left(i, n, told int) bool { return n > 2*told && i >= told && i < n-told }

// others names the transactions that are left out of a text: see left.
func others(n, told int) string { return fmt.Sprintf("%s to %s", txnName(told), txnName(n-told-1)) }
