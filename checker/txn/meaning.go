package txn

import (
	"fmt"
	"slices"
	"strings"
)

// A meaning explains a kind of anomaly to a reader who does not know its name.
type meaning struct {
	words string // the beginning of a sentence
	term  string // its common name, with its article, if it has one
}

// meanings are those of all kinds; the variants of a cycle share one.
var meanings = map[string]meaning{
	duplicateElements:        {words: "A list contained an element twice"},
	classNames[g0]:           {"Transactions overwrote each other's writes in a cycle, so no serial order is possible", "a dirty write"},
	incompatibleOrder:        {words: "Reads of the same list contradict each other"},
	dirtyUpdate:              {words: "A committed transaction built on a failed transaction's write"},
	thinAirRead:              {words: "A transaction read a value that was never written"},
	strayRow:                 {words: "A select returned a row that it should not have"},
	abortedRead:              {"A transaction read a failed transaction's write", "an aborted read"},
	intermediateRead:         {"A transaction read a value that its writer overwrote before committing", "an intermediate read"},
	classNames[g1c]:          {"Transactions read or overwrote each other's writes in a cycle, so no serial order is possible", "circular information flow"},
	futureRead:               {words: "A transaction read its own later write"},
	internal:                 {words: "A transaction's read contradicts its own earlier read or write"},
	fracturedRead:            {words: "A transaction saw only some of another transaction's writes"},
	vanishedWrite:            {"A transaction saw another's write, and then read older data", "an observed transaction that vanishes"},
	lostUpdate:               {words: "An update was lost"},
	classNames[gSingle]:      {"A transaction missed a write of an earlier transaction", "read skew"},
	classNames[gNonadjacent]: {words: "Transactions missed each other's writes in a way that snapshot reads cannot explain"},
	classNames[g2Item]:       {"Transactions missed each other's writes, so no serial order is possible", "write skew"},
	g2:                       {"Transactions missed each other's writes, so no serial order is possible", "write skew"},
	cyclicProcess:            {words: "Processes saw the values of a key in contradictory orders"},
	cyclicRealTime:           {words: "The order of a key's values contradicts real time"},
}

// counting states what each variant of a cycle assumes.
var counting = [...]string{
	plain:    "",
	process:  ", given each process's order",
	realTime: ", given real-time order",
}

// meaningOf finds the meaning of a kind.
func meaningOf(kind string) meaning {
	if m, ok := meanings[kind]; ok {
		return m
	}
	for v := process; v <= realTime; v++ {
		if class, ok := strings.CutSuffix(kind, variantSuffix[v]); ok {
			return meaning{words: meanings[class].words + counting[v]}
		}
	}
	return meaning{}
}

// g2 is Adya's name for a cycle of the class g2Item in which predicates may take part.
const g2 = "G2"

// label returns the name under which a kind is reported.
func (a *analysis) label(kind string) string {
	if a.phantoms {
		return strings.Replace(kind, classNames[g2Item], g2, 1)
	}
	return kind
}

// named returns the kind's name, preceded by its common name if it has one.
func named(kind string) string {
	if term := meaningOf(kind).term; term != "" {
		return term + " (" + kind + ")"
	}
	return kind
}

// keysNamed is how many keys of a cycle its summary names.
const keysNamed = 3

// summary describes a finding in a sentence: what it means, and where it was seen.
func (a *analysis) summary(s explained) string {
	words := meaningOf(s.kind).words
	if len(s.edges) == 0 {
		return words + ": " + s.text
	}
	if slices.ContainsFunc(s.contacts, a.isPhantom) {
		words += "; a select missed a new row (a phantom)"
	}
	var keys []string
	for _, c := range s.contacts {
		if c.before == nobody {
			continue
		}
		if key := a.names.keys[a.versions.key[c.link.from]]; !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
		if len(keys) > keysNamed {
			return fmt.Sprintf("%s. Seen on keys %s and others.", words, strings.Join(keys[:keysNamed], ", "))
		}
	}
	if len(keys) == 1 {
		return fmt.Sprintf("%s. Seen on key %s.", words, keys[0])
	}
	return fmt.Sprintf("%s. Seen on keys %s.", words, joinAnd(keys))
}
