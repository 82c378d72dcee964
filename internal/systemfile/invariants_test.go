package systemfile

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestPatternsOfInvariantsNeedTheirGroups(t *testing.T) {
	for value, want := range map[string]string{
		`false`:                         "Off:true Terms: ",
		`True`:                          "Off:false Terms:election ",
		`{leader: 'won (?P<term>\d+)'}`: `Leader:won (?P<term>\d+) `,
		`{vote: '(?P<voter>\w+) in (?P<term>\d+)'}`:                       `Vote:(?P<voter>\w+) in`,
		`{trust-views: true}`:                                             "Terms:election ",
		`{trust-logs: true}`:                                              "TrustLogs:true",
		`{leader: 'won (\d+)'}`:                                           `must be a regular expression with (?P<term>\d+)`,
		`{vote: 'voted in (?P<term>\d+)'}`:                                "(?P<candidate>...) or (?P<voter>...)",
		`{state: '(?P<revision>\d+) (?P<hash>[a-f'}`:                      "must be a regular expression with",
		`{leaders: 'won (?P<term>\d+)'}`:                                  "leader",
		`sometimes`:                                                       "true, false or a mapping",
		`{leader: '(?P<group>\w+) (?P<term>\d+)', term: '(?P<term>\d+)'}`: "to all patterns, or to none",
	} {
		path := filepath.Join(t.TempDir(), "kv.yaml")
		writeFile(t, path, "program: /bin/true\nredis: {}\ninvariants: "+value+"\n")
		f, err := Read(path)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%+v", f.Invariants)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", value, got, want)
		}
	}
}
