package systemfile

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestOnlyAnExplicitLineWithdrawsAPromise(t *testing.T) {
	for lines, want := range map[string]string{
		"":                                     "[] []",
		"recovery: 5s\nsurvives: [kill]":       "[] [kill]",
		"durable: FALSE":                       "[power] []",
		"durable: false":                       "[power] []",
		"survives: [not damage]":               "[damage] [not damage]",
		"recovery: 5s\nsurvives: [not damage]": "[damage] [not damage]",
		"recovery: 5s\nsurvives: [kill, not clocks]":         "[clocks] [kill not clocks]",
		"recovery: 5s\ndurable: sync=a\noptions: {sync: a}":  "[] []",
		"recovery: 5s\ndurable: sync=a\noptions: {sync: b}":  "[power] []",
		"survives: [not bit-flip]":                           `invalid class of faults "bit-flip": must be one of crashes, `,
		"recovery: 5s\nsurvives: [bit-flip, not damage]":     "bit-flip conflicts with not damage",
		"recovery: 5s\ndurable: true\nsurvives: [not power]": "conflicts with durable",
	} {
		path := filepath.Join(t.TempDir(), "kv.yaml")
		writeFile(t, path, "program: /bin/true\nredis: {}\n"+lines+"\n")
		f, err := Read(path)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(f.UnpromisedWith(nil).List(), f.SurvivesEntries())
		}
		if !strings.Contains(got, want) || err == nil && (f.Recovery > 0) != slices.Contains(f.Survives, "kill") {
			t.Errorf("%q: got %s, want %s", lines, got, want)
		}
	}
}
