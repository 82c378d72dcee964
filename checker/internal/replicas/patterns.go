package replicas

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"rift/checker/internal/prefilter"
	"rift/harness/history"
)

// A lineKind is what a line of a log says about its node.
type lineKind int

const (
	elected     lineKind = iota // it has won the election of a term
	inTerm                      // it is in a term, which it may not have stored yet
	voted                       // it has voted for a candidate, or has got a voter's vote
	hashed                      // its state has a hash at a revision
	willVote                    // it has decided on a vote, which it may not have stored yet
	acknowledge                 // it has got the vote that a voter has logged as willVote
	follows                     // it does not lead
	opened                      // it has started its part in a group
	warns                       // it uses the library, whatever the level of its log
)

// values holds what a line states, by name: term, candidate, voter, and so on.
type values map[string]string

func (v values) number(name string) (uint64, bool) {
	n, err := strconv.ParseUint(v[name], 10, 64)
	return n, err == nil
}

// A pattern recognizes a kind of line.
type pattern struct {
	kind  lineKind
	field string                   // of the system file, if that declares it
	read  func(text string) values // returns nil for another line
}

// A declaredLine is a regular expression in a system file's invariants.
type declaredLine struct {
	field, expression string
	kind              lineKind
}

func declaredLines(i history.Invariants) []declaredLine {
	all := []declaredLine{{"leader", i.Leader, elected}, {"vote", i.Vote, voted}, {"term", i.Term, inTerm}, {"state", i.State, hashed}}
	return slices.DeleteFunc(all, func(l declaredLine) bool { return l.expression == "" })
}

// ownPatterns returns the patterns of a system file. They accept only a line whose term or revision
// is a number.
func ownPatterns(i history.Invariants) (patterns []pattern) {
	for _, l := range declaredLines(i) {
		filter, err := prefilter.Compile(l.expression)
		if err != nil { // the file's reader reports it
			continue
		}
		re, position := regexp.MustCompile(l.expression), "term"
		if l.kind == hashed {
			position = "revision"
		}
		patterns = append(patterns, pattern{l.kind, "invariants." + l.field, func(text string) values {
			if !filter.Matches(prefilter.NewLine(text)) {
				return nil
			}
			v := namedGroups(re, text)
			if _, ok := v.number(position); !ok {
				return nil
			}
			return v
		}})
	}
	return patterns
}

// namedGroups returns the named groups of the first match in a text, or nil if there is no match.
func namedGroups(re *regexp.Regexp, text string) values {
	groups := re.FindStringSubmatch(text)
	if groups == nil {
		return nil
	}
	v := make(values)
	for i, name := range re.SubexpNames() {
		if name != "" && v[name] == "" {
			v[name] = groups[i]
		}
	}
	return v
}

var colours = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// withoutColours removes the escape sequences that some loggers write even to a file.
func withoutColours(text string) string {
	if !strings.Contains(text, "\x1b") {
		return text
	}
	return colours.ReplaceAllString(text, "")
}

// sentence returns the pattern of a message that contains its values, and that every logger
// therefore writes alike. Each such line contains the hint, which saves most attempts to match.
func sentence(kind lineKind, hint, expression string) pattern {
	re := regexp.MustCompile(expression)
	return pattern{kind: kind, read: func(text string) values {
		if !strings.Contains(text, hint) {
			return nil
		}
		return namedGroups(re, withoutColours(text))
	}}
}

// record returns the pattern of a fixed message with separate fields. Loggers differ in the order
// of those and in their punctuation, so it finds the message first, and then each field by itself.
// keys maps the names of values to the keys of their fields.
func record(kind lineKind, message string, keys map[string]string) pattern {
	// A message follows a quote, a tab, a name or a level, and precedes a quote, a tab or a field.
	whole := regexp.MustCompile(`(?:^|["\t]|[:\]>|] +|\b[A-Z]{3,5} +)` + regexp.QuoteMeta(message) + `(?:[:\t]|\\?"| *$| +[\w.-]+=| +\{)`)
	fields := make(map[string]*regexp.Regexp)
	for name, key := range keys {
		fields[name] = regexp.MustCompile(`(?:^|[^\w-])` + key + `(?:=|\\?": ?)(?:\\?")?([^\s",}\\]+)`)
	}
	return pattern{kind: kind, read: func(text string) values {
		if !strings.Contains(text, message) {
			return nil
		}
		if text = withoutColours(text); !whole.MatchString(text) {
			return nil
		}
		v := make(values)
		for name, re := range fields {
			// If the program has added a field with the same key, either may be the library's.
			found := re.FindAllStringSubmatch(text, -1)
			if len(found) > 0 && !slices.ContainsFunc(found, func(f []string) bool { return f[1] != found[0][1] }) {
				v[name] = found[0][1]
			}
		}
		return v
	}}
}
