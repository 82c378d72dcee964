package systemfile

import (
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/yamlconf"
)

const invariantForms = "true, false or a mapping of regular expressions"

var invariants = yamlconf.Either(
	yamlconf.Scalar(invariantForms, yamlconf.Bool.Schema, func(s string) (history.Invariants, bool) {
		if strings.EqualFold(s, "true") {
			return history.Invariants{Terms: history.ElectionTerms}, true
		}
		return history.Invariants{Off: true}, strings.EqualFold(s, "false")
	}),
	invariantPatterns(),
).Described(invariantForms)

// invariantPatterns returns the type of the mapping. Lines with a group and lines without one would
// never be compared, so it rejects a mixture.
func invariantPatterns() yamlconf.Type[history.Invariants] {
	t := yamlconf.Object(invariantForms, invariantFields)
	read := t.Read
	t.Read = func(r *yamlconf.Reader, field string, n *yamlconf.Node) history.Invariants {
		i := read(r, field, n)
		grouped := make(map[bool]bool)
		for _, text := range []string{i.Leader, i.Vote, i.Term, i.State} {
			if re, err := regexp.Compile(text); text != "" && err == nil {
				grouped[re.SubexpIndex("group") >= 0] = true
			}
		}
		if len(grouped) > 1 {
			r.Errorf(field, "add (?P<group>...) to all patterns, or to none")
		}
		return i
	}
	return t
}

var invariantFields = []yamlconf.Field[history.Invariants]{
	yamlconf.NewField("leader", withGroups(`(?P<term>\d+)`, []string{"term"}), func(i *history.Invariants, v string) { i.Leader = v },
		"the line with which a node logs that it has won an election"),
	yamlconf.NewField("vote", withGroups(`(?P<term>\d+), and (?P<candidate>...) or (?P<voter>...)`, []string{"term"}, []string{"candidate", "voter"}),
		func(i *history.Invariants, v string) { i.Vote = v },
		"the line with which a voter logs the vote that it has stored and sends, or a candidate the vote that it has received"),
	yamlconf.NewField("term", withGroups(`(?P<term>\d+)`, []string{"term"}), func(i *history.Invariants, v string) { i.Term = v },
		"the lines in which a node logs its current term, best also the one that it starts with"),
	yamlconf.NewField("state", withGroups(`(?P<revision>\d+) and (?P<hash>...)`, []string{"revision"}, []string{"hash"}),
		func(i *history.Invariants, v string) { i.State = v },
		"the line with which a node logs the hash of its data at a position, such as its applied index"),
	yamlconf.NewField("trust-views", yamlconf.Bool,
		func(i *history.Invariants, v bool) {
			if v {
				i.Terms = history.ElectionTerms
			}
		},
		"whether the terms in views are those of elections; the same as `invariants: true`"),
	yamlconf.NewField("trust-logs", yamlconf.Bool, func(i *history.Invariants, v bool) { i.TrustLogs = v },
		"whether nodes log each line once and in order, and a vote or an election only after its sync, and whether a library's lines come from one group"),
}

// withGroups returns the type of the regular expressions that have one named group of each list.
func withGroups(described string, lists ...[]string) yamlconf.Type[string] {
	return yamlconf.Scalar("a regular expression with "+described, yamlconf.Regexp.Schema, func(s string) (string, bool) {
		re, err := regexp.Compile(s)
		return s, err == nil && !slices.ContainsFunc(lists, func(names []string) bool {
			return !slices.ContainsFunc(names, func(name string) bool { return re.SubexpIndex(name) >= 0 })
		})
	})
}
