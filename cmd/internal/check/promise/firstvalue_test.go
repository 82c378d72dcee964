package promise

import (
	"encoding/json"
	"strings"
	"testing"

	"rift/harness/history"
)

// TestHintFirstValue wants a hint only where one first value explains what nobody wrote.
func TestHintFirstValue(t *testing.T) {
	p := find(t, "register")
	for calls, want := range map[string]string{
		"read 0, write 1, read 1":     "initial=0",
		"cas [0,1], read 1":           "initial=0",
		"read 0, write 1, read 0":     "", // it came back after a write
		"read 0, read 2, write 1":     "", // two values
		"read null, write 1":          "",
		"read 0, write 0":             "", // somebody wrote it, only later
		`read "a", write 1, read "a"`: "",
	} {
		var h history.History
		for call := range strings.SplitSeq(calls, ", ") {
			f, value, _ := strings.Cut(call, " ")
			o := history.Op{Type: history.Invoke, F: f, Value: json.RawMessage(value)}
			if f == "read" {
				o.Value = nil
			}
			h = append(h, o)
			o.Type, o.Value = history.OK, json.RawMessage(value)
			h = append(h, o)
		}
		if got := p.hintFirstValue(h); (got != "") != (want != "") || !strings.Contains(got, want) {
			t.Errorf("%s: %q, %q wanted", calls, got, want)
		}
	}
}
