package runs

import (
	"regexp"
	"testing"
)

// BenchmarkOrdinaryLogLine compares the search of a line with matching each pattern in turn.
func BenchmarkOrdinaryLogLine(b *testing.B) {
	const line = `{"level":"warn","ts":"2036-06-15T10:01:47.385751Z","caller":"server/server.go:1845",` +
		`"msg":"failed to reach a peer","member":"3d195a4f4396e4a","timeout":"7s","error":"too many requests"}`
	b.Run("filtered", func(b *testing.B) {
		rules, err := NodeLogs{}.compile()
		for b.Loop() {
			if err != nil || rules.find(line) != nil {
				b.Fatal("the line is a fault: ", err)
			}
		}
	})
	b.Run("regexp", func(b *testing.B) {
		var all []*regexp.Regexp
		for _, p := range DefaultLogPatterns() {
			all = append(all, regexp.MustCompile(p.Regexp))
		}
		for b.Loop() {
			for _, p := range all {
				p.MatchString(line)
			}
		}
	})
}
