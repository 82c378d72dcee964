package page

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/history/effects"
	"rift/internal/prose"
)

// Limits on the kinds of error that a report lists. The others are only counted.
const (
	maxErrors  = 12 // kinds on the page
	textErrors = 4  // kinds in a text
)

// errorOutcomes counts, for each kind of error, how many operations took effect in spite of it.
type errorOutcomes struct {
	Kinds []errorKind // failures that took effect come first, then the most common
	More  int         // kinds that are left out
	Wrong int         // operations that were reported as failed, but took effect
}

// errorKind is all operations that ended in the same way with the same kind of error.
type errorKind struct {
	Type    string // fail or info
	Error   string // see kindOf
	Count   int
	Reads   int // had nothing to take effect
	Seen    int // took effect, as others saw
	Missing int // a later read did not show them
	Open    int // unknown
	Proof   []sighting
}

// sighting is an operation that took effect although it failed, and one that saw its value. Op and
// By are their indexes in the history.
type sighting struct {
	Op, By     int
	Key, Value string
}

// maxProofs is how many operations prove that failures of a kind were reported wrongly.
const maxProofs = 3

// Wrong reports whether an operation was reported as failed, but took effect.
func (k errorKind) Wrong() bool { return k.Type == history.Fail.String() && k.Seen > 0 }

// Meaning says what became of the operations: "5 reads; 9 updates, of which 9 took effect".
func (k errorKind) Meaning() string {
	var parts []string
	add := func(n int, format string) {
		if n > 0 {
			parts = append(parts, fmt.Sprintf(format, plural.Thousands(n)))
		}
	}
	switch {
	case k.Count == k.Reads:
		return "all reads"
	case k.Wrong():
		add(k.Seen, "%s took effect anyway")
	case k.Type == history.Fail.String():
		parts = append(parts, "none was seen to take effect")
	default:
		add(k.Seen, "%s took effect")
		add(k.Missing, "%s had no effect")
		add(k.Open, "%s may have taken effect")
	}
	if k.Reads == 0 {
		return strings.Join(parts, ", ")
	}
	return fmt.Sprintf("%s; %s, of which %s", plural.Count(k.Reads, "read"), plural.Count(k.Count-k.Reads, "update"), strings.Join(parts, ", "))
}

// newErrorOutcomes compares the errors of a history with what its operations saw. reads lists
// the workload's own functions that only read.
func newErrorOutcomes(ops []history.Operation, reads ...string) errorOutcomes {
	found := effects.Find(len(ops), func(i int) history.Operation { return ops[i] })
	kinds := make(map[[2]string]*errorKind)
	short := make(map[string]string) // errors repeat themselves
	for i := range ops {
		f, failed := found[i]
		if !failed {
			continue
		}
		o := &ops[i]
		text := cmp.Or(o.Error, unexplained(o))
		if short[text] == "" {
			short[text] = kindOf(text)
		}
		id := [2]string{o.Type.String(), short[text]}
		k := kinds[id]
		if k == nil {
			k = &errorKind{Type: id[0], Error: id[1]}
			kinds[id] = k
		}
		if k.Count++; slices.Contains(reads, o.F) {
			f.Effect = effects.Nothing
		}
		switch f.Effect {
		case effects.Nothing:
			k.Reads++
		case effects.Missing:
			k.Missing++
		case effects.Open:
			k.Open++
		case effects.Seen:
			k.Seen++
			if k.Wrong() && len(k.Proof) < maxProofs {
				k.Proof = append(k.Proof, sighting{o.Index, ops[f.By].Index, prose.Bare(json.RawMessage(f.Key)), prose.Clip(f.Value, prose.LabelRunes)})
			}
		}
	}
	return ranked(kinds)
}

// unexplained stands for the error of an operation that has none.
func unexplained(o *history.Operation) string {
	if o.End == history.Never {
		return "never returned"
	}
	return "no error message"
}

func ranked(kinds map[[2]string]*errorKind) errorOutcomes {
	var all errorOutcomes
	for _, k := range kinds {
		all.Kinds = append(all.Kinds, *k)
		if k.Wrong() {
			all.Wrong += k.Seen
		}
	}
	slices.SortFunc(all.Kinds, func(a, b errorKind) int {
		if a.Wrong() != b.Wrong() {
			return map[bool]int{true: -1, false: 1}[a.Wrong()]
		}
		return cmp.Or(b.Count-a.Count, cmp.Compare(a.Type, b.Type), cmp.Compare(a.Error, b.Error))
	})
	if more := len(all.Kinds) - maxErrors; more > 0 {
		all.Kinds, all.More = all.Kinds[:maxErrors], more
	}
	return all
}

// Lines summarizes the errors in a few lines.
func (o errorOutcomes) Lines() []string {
	var lines []string
	for _, k := range o.Kinds[:min(len(o.Kinds), textErrors)] {
		lines = append(lines, fmt.Sprintf("%s × %s: %s (%s)", plural.Thousands(k.Count), k.Type, k.Error, k.Meaning()))
	}
	if more := len(o.Kinds) - textErrors + o.More; more > 0 {
		lines = append(lines, "and "+plural.Count(more, "more kind")+" of error")
	}
	return lines
}

// failSuffix follows the error of a failed operation in recorded histories. It only repeats the
// outcome, which has its own column.
const failSuffix = " (did not happen)"

// errorRunes is the max length of a kind of error.
const errorRunes = 100

// Parts of errors that differ from one to the next.
var (
	quotedPart = regexp.MustCompile("\"[^\"]*\"|`[^`]*`|\\bnull\\b|https?://[^\\s,;)]+")
	// a word with a digit, such as a number, an address or a node's name, and before it what says
	// that it is a code
	numberedPart = regexp.MustCompile(`(?i)(\b(?:http(?:/[\d.]+)?|status|code|errno|sqlstate)\b[ :=#(]*|\berror )?(\[?[\w.:-]*\d(?:[\w.:-]*[\w\]])?)`)
	errorCode    = regexp.MustCompile(`^(\d{1,5}|[0-9A-Z]{5})$`)
	repeatedGap  = regexp.MustCompile(`…(?:[\s,:>-]*…)+`)
)

// kindOf returns an error without the parts that differ between errors of one kind: numbers,
// addresses, names and quoted text. Codes such as that of "HTTP 500" stay.
func kindOf(text string) string {
	text = strings.ReplaceAll(text, failSuffix, "")
	text = quotedPart.ReplaceAllString(strings.Join(strings.Fields(text), " "), "…")
	text = numberedPart.ReplaceAllStringFunc(text, func(part string) string {
		m := numberedPart.FindStringSubmatch(part)
		if m[1] != "" && errorCode.MatchString(m[2]) {
			return part
		}
		return m[1] + "…"
	})
	return prose.Clip(repeatedGap.ReplaceAllString(text, "…"), errorRunes)
}
