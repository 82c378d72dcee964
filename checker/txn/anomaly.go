package txn

import "slices"

// An anomalyKind is one way in which a history can contradict a model.
type anomalyKind struct {
	name  string
	rule  string
	rules []Model // the weakest models that it rules out
}

// The kinds of anomaly that are not cycles. Those that Adya does not name follow Elle, except for
// thin-air-read (Liu et al., "Plume", OOPSLA 2024), and fractured-read and OTV (Bailis et al.).
const (
	duplicateElements = "duplicate-elements"
	incompatibleOrder = "incompatible-order"
	dirtyUpdate       = "dirty-update"
	thinAirRead       = "thin-air-read"
	strayRow          = "stray-row"
	abortedRead       = "G1a"
	intermediateRead  = "G1b"
	futureRead        = "future-read"
	internal          = "internal"
	vanishedWrite     = "OTV"
	fracturedRead     = "fractured-read"
	lostUpdate        = "lost-update"
	cyclicProcess     = "cyclic-versions-process"
	cyclicRealTime    = "cyclic-versions-realtime"
)

// A class classifies cycles by their edges. A more severe class comes first, and rules out every
// model that a later one does.
type class uint8

const (
	g0 class = iota
	g1c
	gSingle
	gNonadjacent
	g2Item
	noClass
)

var classNames = [...]string{g0: "G0", g1c: "G1c", gSingle: "G-single", gNonadjacent: "G-nonadjacent", g2Item: "G2-item"}

// A variant says which order a cycle relies on besides data dependencies.
type variant uint8

const (
	plain    variant = iota
	process          // each process's own transactions take effect in its order
	realTime         // a transaction that was complete before another began takes effect before it
)

var variantSuffix = [...]string{plain: "", process: "-process", realTime: "-realtime"}

func cycleName(c class, v variant) string { return classNames[c] + variantSuffix[v] }

var variantRule = [...]string{
	plain:    "",
	process:  " A process's transactions take effect in the order in which it ran them.",
	realTime: " A transaction that completes before another begins takes effect before it.",
}

var classRule = [...]string{
	g0:           "Writes have a single order: no transaction's writes come both before and after another's.",
	g1c:          "Information flows one way: a transaction cannot depend on one that reads or overwrites its writes.",
	gSingle:      "A transaction sees either all of another transaction's effects or none.",
	gNonadjacent: "Each transaction reads from a snapshot, and all transactions agree on the order of snapshots.",
	g2Item:       "Transactions appear to run one at a time: none may miss a write that must precede it.",
}

var classModels = [...][]Model{
	g0:           {ReadUncommitted, SessionPL1, StrongPL1},
	g1c:          {ReadCommitted, SessionPL2, StrongPL2},
	gSingle:      {ConsistentView, SessionSnapshot, StrongSnapshot},
	gNonadjacent: {SnapshotIsolation, SessionSnapshot, StrongSnapshot},
	g2Item:       {RepeatableRead, SessionSerial, StrictSerial},
}

// kinds lists all kinds of anomaly, most severe first: those that contradict the data alone, then
// process order, then real time.
var kinds = listKinds()

func listKinds() []anomalyKind {
	cycles := func(v variant, from, to class) (out []anomalyKind) {
		for c := from; c <= to; c++ {
			k := anomalyKind{cycleName(c, v), classRule[c] + variantRule[v], []Model{classModels[c][v]}}
			if v == plain && (c == gSingle || c == gNonadjacent) {
				// An analysis with phantoms does not decide this model.
				k.rules = append(k.rules, RepeatableRead)
			}
			out = append(out, k)
		}
		return out
	}
	return slices.Concat(
		[]anomalyKind{{duplicateElements, "An element that is appended once appears in the list once.", []Model{ReadUncommitted}}},
		cycles(plain, g0, g0),
		[]anomalyKind{
			{
				incompatibleOrder, "All reads of a list agree on the order of its elements, and keep each transaction's appends in order.",
				[]Model{ReadCommitted},
			},
			{dirtyUpdate, "A committed write does not build on an aborted write.", []Model{ReadCommitted}},
			{thinAirRead, "A read returns only values that were written.", []Model{ReadCommitted}},
			{strayRow, "A select returns only rows that match it, each once.", []Model{ReadCommitted}},
			{abortedRead, "No transaction reads a failed transaction's writes.", []Model{ReadCommitted}},
			{intermediateRead, "A transaction sees only another transaction's final write to a key.", []Model{ReadCommitted}},
		},
		cycles(plain, g1c, g1c),
		[]anomalyKind{
			{futureRead, "A transaction does not read its own later writes.", []Model{ReadCommitted}},
			{
				// Two different reads of a key are G-single in either order of the versions.
				internal, "A transaction sees its own writes, and repeated reads return the same value.",
				[]Model{ReadAtomic, ConsistentView, RepeatableRead},
			},
			{
				fracturedRead, "A transaction that sees one write of another transaction sees its writes to other keys too.",
				[]Model{ReadAtomic, ConsistentView, RepeatableRead},
			},
			{vanishedWrite, "Once a transaction has seen a write of another, its later reads see all of that one's writes.", []Model{MonotonicAtomicView}},
			{lostUpdate, "If two transactions read a key and then write it, one must see the other's write.", []Model{CursorStability}},
		},
		cycles(plain, gSingle, g2Item),
		[]anomalyKind{{cyclicProcess, "Each process sees the versions of a key in one order.", []Model{SessionSnapshot}}},
		cycles(process, g0, g2Item),
		[]anomalyKind{{cyclicRealTime, "A key's version order is consistent with real time.", []Model{StrongSnapshot}}},
		cycles(realTime, g0, g2Item),
	)
}

// severity returns the rank of a kind, from 0 for the most severe.
func severity(name string) int {
	return slices.IndexFunc(kinds, func(k anomalyKind) bool { return k.name == name })
}
