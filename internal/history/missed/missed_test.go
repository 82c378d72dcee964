package missed

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
)

// sequence returns operations that follow each other two seconds apart. "wa1" writes 1 to the key
// a, and "ra1" reads that.
func sequence(text string) (ops []history.Operation) {
	for i, word := range strings.Fields(text) {
		at := time.Duration(i) * 2 * time.Second
		o := history.Operation{F: "read", Type: history.OK, Key: word[1:2], Index: 2 * i, End: 2*i + 1, Invoked: at, Completed: at + time.Millisecond}
		if o.Output = json.RawMessage(word[2:]); word[0] == 'w' {
			o.F, o.Input = "write", o.Output
		}
		ops = append(ops, o)
	}
	return ops
}

func TestOneOldValueIsNoLossInAStoreWithStaleReads(t *testing.T) {
	const stale = "wb1 wb2 rb1 rb2 "
	for text, want := range map[string][]Fate{
		"wa1 wa2 ra2":                     nil,
		"wa1 wa2 ra1":                     {Vanished},
		stale:                             {Stale},
		stale + "wa1 wa2 ra1":             {Stale},
		stale + "wa1 wa2 ra2 ra1 ra1 ra1": {Stale, Vanished},
	} {
		if got := Writes(sequence(text)); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}
