package prose

import "strings"

// plainKinds describes the kinds of anomaly whose names are a checker's terms, or are not clear
// without their checker.
var plainKinds = map[string]string{
	// Transactions.
	"G0":                 "Interleaved writes of transactions",
	"G1a":                "Read of an aborted write",
	"G1b":                "Read of an intermediate write",
	"G1c":                "Transactions that depend on each other",
	"G-single":           "Read skew",
	"G-nonadjacent":      "Conflicting snapshots",
	"G2-item":            "Write skew",
	"G2":                 "Phantom write skew",
	"OTV":                "Committed write that vanished",
	"internal":           "Transaction that contradicts itself",
	"thin-air-read":      "Read of a value that was never written",
	"cyclic-versions":    "Writes in contradictory orders",
	"incompatible-order": "Reads that disagree on the order of writes",
	"precommitted-read":  "Read of an uncommitted message",

	// Registers and sessions.
	"nonlinearizable":     "Results that fit no order of operations",
	"cas-violation":       "Wrong outcome of a compare-and-set",
	"WriteCOInitRead":     "Read that misses an earlier write",
	"WriteCORead":         "Read of an overwritten value",
	"CyclicCF":            "Writes seen in different orders",
	"read-your-writes":    "Read that misses the client's own write",
	"monotonic-reads":     "Read that goes back in time",
	"monotonic-writes":    "Writes of a client out of order",
	"writes-follow-reads": "Write ordered before what its client had read",
	"long-fork":           "Writes seen in different orders",

	// Sets, queues, counters and locks.
	"lost":              "Lost data",
	"lost-on-node":      "Data missing from one node",
	"stale":             "Stale data",
	"too-stale":         "Read that is too stale",
	"unexpected":        "Unexpected data",
	"duplicated":        "Duplicated data",
	"duplicate":         "Duplicated message",
	"resurrected":       "Deleted data that came back",
	"came-back":         "Expired data that came back",
	"replaced":          "Read of a replaced value",
	"reordered":         "Items out of order",
	"not-empty":         "Queue wrongly reported as empty",
	"gap":               "Gap in a sequence of writes",
	"too-low":           "Counter too low",
	"too-high":          "Counter too high",
	"two-holders":       "Two holders of a lock",
	"fence-not-above":   "Fencing token that did not increase",
	"revision-back":     "Revision that went backwards",
	"poll-skip":         "Consumer that skipped messages",
	"nonmonotonic-poll": "Consumer that went backwards",
	"nonmonotonic-send": "Messages stored out of order",

	// Nodes and replicas.
	"diverged":                 "Diverged replicas",
	"left-behind":              "Replica that never caught up",
	"one-leader-a-term":        "Two leaders in one term",
	"one-vote-a-term":          "Two votes in one term",
	"term-never-back":          "Term that went backwards",
	"committed-entries-same":   "Committed entries that differ",
	"committed-entries-kept":   "Lost committed entry",
	"same-state-at-same-index": "Different states at the same log index",
	"state-never-back":         "State that went backwards",
	"clean-stop":               "Unclean shutdown",
}

// Kind describes a kind of anomaly in a few plain words: "Stale read", "Write skew".
func Kind(kind string) string {
	for suffix, order := range map[string]string{"-process": " in a client's order", "-realtime": " in real-time order"} {
		if base, ok := strings.CutSuffix(kind, suffix); ok && plainKinds[base] != "" {
			return plainKinds[base] + order
		}
	}
	if plain, ok := plainKinds[kind]; ok {
		return plain
	}
	return Capitalize(Spaced(kind))
}
