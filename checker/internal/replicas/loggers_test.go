package replicas

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// A field is a key and a value in a line of a log.
type field struct {
	key   string
	value any
}

// pairs formats each field with a format that takes its key and its value. Strings are quoted if
// quoted is true, or if they have spaces.
func pairs(format string, quoted bool, fields []field) string {
	return lists.Join(fields, "", func(f field) string {
		if s, ok := f.value.(string); ok && (quoted || strings.Contains(s, " ")) {
			f.value = fmt.Sprintf("%q", s)
		}
		return fmt.Sprintf(format, f.key, f.value)
	})
}

func sorted(fields ...field) []field {
	return slices.SortedFunc(slices.Values(fields), func(a, b field) int { return strings.Compare(a.key, b.key) })
}

func object(fields ...field) string { return "{" + pairs(",%q:%v", true, fields)[1:] + "}" }

// loggers has the formats of the usual Go loggers, without their timestamps.
var loggers = map[string]func(message string, fields ...field) string{
	"hclog text": func(m string, f ...field) string {
		return strings.TrimSuffix("[INFO]  raft: "+m+":"+pairs(" %s=%v", false, f), ":")
	},
	"hclog JSON": func(m string, f ...field) string {
		return object(sorted(append(f, field{"@level", "info"}, field{"@message", m}, field{"@module", "raft"})...)...)
	},
	"slog default": func(m string, f ...field) string { return "INFO " + m + pairs(" %s=%v", false, f) },
	"slog text": func(m string, f ...field) string {
		return fmt.Sprintf("level=INFO msg=%q", m) + pairs(" %s=%v", false, f)
	},
	"slog JSON": func(m string, f ...field) string {
		return object(append([]field{{"level", "INFO"}, {"msg", m}}, f...)...)
	},
	"logrus text": func(m string, f ...field) string {
		return fmt.Sprintf("level=info msg=%q", m) + pairs(" %s=%v", false, sorted(f...))
	},
	"logrus colours": func(m string, f ...field) string {
		return fmt.Sprintf("\x1b[36mINFO\x1b[0m[0000] %-44s ", m) + pairs(" \x1b[36m%s\x1b[0m=%v", false, sorted(f...))
	},
	"logrus JSON": func(m string, f ...field) string {
		return object(sorted(append(f, field{"level", "info"}, field{"msg", m})...)...)
	},
	"zap console": func(m string, f ...field) string {
		return "info\traft\traft/raft.go:1\t" + m + "\t{\"part\": 1" + pairs(", %q: %v", true, f) + "}"
	},
	"zap JSON": func(m string, f ...field) string {
		return object(append([]field{{"level", "info"}, {"caller", "raft/raft.go:1"}, {"msg", m}}, f...)...)
	},
	"zerolog JSON": func(m string, f ...field) string {
		return object(slices.Concat([]field{{"level", "info"}}, f, []field{{"message", m}})...)
	},
	"zerolog console": func(m string, f ...field) string {
		return "\x1b[32mINF\x1b[0m \x1b[1m" + m + "\x1b[0m" + pairs(" \x1b[36m%s=\x1b[0m%v", false, sorted(f...))
	},
	"hclog inside JSON": func(m string, f ...field) string {
		return object(field{"log", object(sorted(append(f, field{"@message", m})...)...)})
	},
}

var loggerNames = slices.Sorted(maps.Keys(loggers))

func TestLibrariesAreRecognizedInEachFormat(t *testing.T) {
	for name, format := range loggers {
		log := func(s *script, node, message string, fields ...field) { s.log(node, "%s", format(message, fields...)) }
		opens := func(s *script, node string) {
			log(s, node, "initial configuration", field{"index", 1}, field{"servers", "[{Suffrage:Voter ID:a}]"})
		}
		wins := func(s *script, node string, term int) {
			log(s, node, "pre-vote granted", field{"from", "b"}, field{"term", 9}, field{"tally", 2})
			log(s, node, "election won", field{"last-term", 1}, field{"term", term}, field{"tally", 2})
		}
		begin := func(s *script) { opens(s, "n1"); opens(s, "n2"); wins(s, "n1", 2) }
		etcdWins := func(s *script, id int) {
			node := fmt.Sprint("n", id)
			log(s, node, fmt.Sprintf("newRaft %d [peers: [], term: 0, commit: 0]", id))
			log(s, node, fmt.Sprintf("%d received MsgVoteResp from 3 at term 2", id))
			log(s, node, fmt.Sprintf("%d became leader at term 2", id))
		}
		t.Run(name, func(t *testing.T) {
			testScripts(t, history.Invariants{}, []scripted{
				{"proper elections", holds, func(s *script) { begin(s); wins(s, "n2", 3) }},
				{"two leaders", oneLeader, func(s *script) { begin(s); wins(s, "n2", 2) }},
				{"two groups", skipped, func(s *script) { begin(s); opens(s, "n2"); wins(s, "n2", 2) }},
				{"two votes", oneVote, func(s *script) {
					begin(s)
					log(s, "n1", "vote granted", field{"from", "c"}, field{"term", 3}, field{"tally", 1})
					log(s, "n2", "vote granted", field{"from", "c"}, field{"term", 3}, field{"tally", 1})
				}},
				{"two leaders in etcd-io/raft", oneLeader, func(s *script) { etcdWins(s, 1); etcdWins(s, 2) }},
			})
		})
	}
}
