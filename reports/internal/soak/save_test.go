package soak

import (
	"encoding/json"
	"strings"
	"testing"

	"rift/internal/search/ledger"
)

func TestTheRecordIsWrittenAsIfAtOnce(t *testing.T) {
	one := ledger.Run{Number: 1, Faults: []string{"kill"}, Reason: "<]\n}"}
	for _, runs := range [][]ledger.Run{nil, {}, {one}, {one, {Number: 2}, one}} {
		s := &ledger.Soak{Name: "night", Basic: []string{"kill"}, Runs: runs}
		want, _ := json.MarshalIndent(s, "", "  ")
		var got strings.Builder
		if err := writeRecord(&got, s); err != nil || got.String() != string(want)+"\n" {
			t.Errorf("%d runs: %v\n%s\nwant\n%s", len(runs), err, &got, want)
		}
	}
}
