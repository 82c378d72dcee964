package txn

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rift/checker/verdict"
	"rift/harness/history"
)

var results = regexp.MustCompile(`(\["select",\[\d+,\d+\],)\[(\[[^\]]*\],?)*\]\]`)

// concurrent returns a history of committed transactions that all overlap.
func concurrent(txns ...string) history.History {
	var lines []string
	for p, t := range txns {
		lines = append(lines, fmt.Sprintf("%d invoke %s", p, results.ReplaceAllString(t, "${1}null]")))
	}
	for p, t := range txns {
		lines = append(lines, fmt.Sprintf("%d ok %s", p, t))
	}
	return events(lines...)
}

func TestPhantoms(t *testing.T) {
	const sees = `[["r","x",1]]` // so that there is a dependency without phantoms
	for _, c := range []struct {
		name    string
		txns    []string
		allows  Model
		forbids Model // empty: none
		says    string
	}{
		{
			"both insert into a range that they found empty",
			[]string{`[["select",[0,9],[]],["w","x",1]]`, `[["select",[0,9],[]],["w","y",2]]`, sees},
			RepeatableRead, Serializable, "(a phantom). Seen on keys \"y\" and \"x\". This is write skew (G2)",
		},
		{
			"the same under snapshots",
			[]string{`[["select",[0,9],[]],["w","x",1]]`, `[["select",[0,9],[]],["w","y",2]]`},
			SnapshotIsolation, Serializable, "G2",
		},
		{
			"one inserts outside the range",
			[]string{`[["select",[0,9],[]],["w","x",1]]`, `[["select",[0,9],[]],["w","y",12]]`},
			StrictSerial, "", "",
		},
		{
			"a row appears between two selects",
			[]string{`[["select",[0,9],[]],["select",[0,9],[["x",1]]]]`, `[["w","x",1]]`},
			RepeatableRead, SnapshotIsolation, "without finding it (a phantom)",
		},
		{
			"a select finds half of a transaction",
			[]string{`[["select",[0,9],[["x",1]]]]`, `[["w","x",1],["w","y",2]]`},
			ReadAtomic, ConsistentView, `select 0..9 lacks y`,
		},
		{
			"the other half may have moved out of the range",
			[]string{`[["select",[0,9],[["x",1]]]]`, `[["w","x",1],["w","y",2]]`, `[["w","y",12]]`},
			StrictSerial, "", "",
		},
		{
			"a select misses the transaction's own row",
			[]string{`[["w","x",1],["select",[0,9],[]]]`, sees},
			RepeatableRead, Serializable, `did not find "x" among the values from 0 to 9`,
		},
		{
			"write skew on rows that were found is no phantom",
			[]string{`[["w","x",1],["w","y",2]]`, `[["select",[0,9],[["x",1],["y",2]]],["w","x",3]]`, `[["select",[0,9],[["x",1],["y",2]]],["w","y",4]]`},
			SnapshotIsolation, RepeatableRead, "G2-item",
		},
		{"a row that does not match", []string{`[["select",[5,9],[["x",1]]]]`, `[["w","x",1]]`}, ReadUncommitted, ReadCommitted, `got "x" with 1.`},
		{"a row twice", []string{`[["select",[0,9],[["x",1],["x",1]]]]`, `[["w","x",1]]`}, ReadUncommitted, ReadCommitted, "twice"},
	} {
		h := concurrent(c.txns...)
		allowed := Checker{Kind: Register, Expect: c.allows}.Check(t.Context(), h)
		if allowed.Verdict != verdict.Valid {
			t.Errorf("%s: %s for %s: %s", c.name, allowed.Verdict, c.allows, allowed.Summary)
		}
		if c.forbids == "" {
			continue
		}
		r := Checker{Kind: Register, Expect: c.forbids}.Check(t.Context(), h)
		if r.Verdict != verdict.Invalid || !strings.Contains(r.Summary+fmt.Sprint(r.Anomalies[0].Steps), c.says) {
			t.Errorf("%s: %s for %s, want invalid with %q: %s %v", c.name, r.Verdict, c.forbids, c.says, r.Summary, r.Anomalies)
		}
		if !slices.Equal(Found(r), Found(allowed)) {
			t.Errorf("%s: the strongest models are %v or %v, depending on the expected one", c.name, Found(r), Found(allowed))
		}
	}
}

func TestMalformedSelects(t *testing.T) {
	for response, says := range map[string]string{
		`[["select",[0,9],null]]`:    "invalid result null",
		`[["select",[0,9],[["x"]]]]`: "invalid result",
		`[["select",[0,8],[]]]`:      "does not match the request",
	} {
		r := Checker{Kind: Register}.Check(t.Context(), events(`0 invoke [["select",[0,9],null]]`, "0 ok "+response))
		if r.Verdict != verdict.Unknown || !strings.Contains(r.Summary, says) {
			t.Errorf("%s: %s: %s", response, r.Verdict, r.Summary)
		}
	}
}

// serialSelects returns a few transactions that ran one at a time, in random order.
func serialSelects(r *rand.Rand) (txns []string) {
	state, n := make(map[string]int), 0
	for range 6 {
		var ops []string
		for range 1 + r.IntN(3) {
			if n++; r.IntN(2) == 0 {
				key := string(rune('a' + r.IntN(4)))
				state[key] = 100*r.IntN(2) + n
				ops = append(ops, fmt.Sprintf(`["w",%q,%d]`, key, state[key]))
				continue
			}
			var rows []string
			from := 100 * r.IntN(2)
			to := from + 99 + 100*r.IntN(2)
			for _, key := range slices.Sorted(maps.Keys(state)) {
				if from <= state[key] && state[key] <= to {
					rows = append(rows, fmt.Sprintf("[%q,%d]", key, state[key]))
				}
			}
			ops = append(ops, fmt.Sprintf(`["select",[%d,%d],[%s]]`, from, to, strings.Join(rows, ",")))
		}
		txns = append(txns, "["+strings.Join(ops, ",")+"]")
	}
	r.Shuffle(len(txns), func(i, j int) { txns[i], txns[j] = txns[j], txns[i] })
	return txns
}

func TestSerialSelectsAreNeverInvalid(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	valid := 0
	for range 500 {
		txns := serialSelects(r)
		switch got := (Checker{Kind: Register}).Check(t.Context(), concurrent(txns...)); got.Verdict {
		case verdict.Invalid:
			t.Fatalf("%s\n%s", got.Summary, strings.Join(txns, "\n"))
		case verdict.Valid:
			valid++
		}
	}
	if valid < 450 {
		t.Errorf("only %d of 500 histories are valid", valid)
	}
}

func TestReplicas(t *testing.T) {
	const x, y = `[["append","x",1]]`, `[["append","y",1]]`
	const onlyX, onlyY = `[["r","x",[1]],["r","y",null]]`, `[["r","x",null],["r","y",[1]]]`
	for _, c := range []struct {
		name    string
		primary []string // one after another, before the read on the replica
		replica string
		expect  Model
		want    verdict.Verdict
	}{
		{"it lags", []string{x, y}, onlyX, StrictSerial, verdict.Valid},
		{"it applies independent transactions in another order", []string{x, onlyX, y}, onlyY, StrictSerial, verdict.Valid},
		{"it shows half of a transaction", []string{`[["append","x",1],["append","y",1]]`}, onlyY, StrictSerial, verdict.Invalid},
		{"it shows an effect without its cause", []string{x, `[["r","x",[1]],["append","y",1]]`}, onlyY, StrictSerial, verdict.Invalid},
		{"the primary guarantees no more", []string{`[["append","x",1],["append","y",1]]`}, onlyY, ReadCommitted, verdict.Valid},
		{"it was never read", []string{x, onlyX}, "", StrictSerial, verdict.Unknown},
	} {
		var lines []string
		for _, txn := range c.primary {
			lines = append(lines, "0 invoke "+txn, "0 ok "+txn)
		}
		if c.replica != "" {
			lines = append(lines, "1 invoke "+c.replica, "1 ok "+c.replica)
		}
		h := events(lines...)
		for i := 2 * len(c.primary); i < len(h); i++ {
			h[i].F = replicaOperation
		}
		if r := (Checker{Expect: c.expect, Replicas: true}).Check(t.Context(), h); r.Verdict != c.want {
			t.Errorf("%s: %s, want %s: %s", c.name, r.Verdict, c.want, r.Summary)
		}
	}
}
