package part

import (
	"strings"
	"testing"
)

func TestParseSeeds(t *testing.T) {
	for given, want := range map[string]Seeds{"7": {7, 7}, "1..100": {1, 100}, "-3..-1": {-3, -1}} {
		if got, err := ParseSeeds(given); err != nil || got != want {
			t.Errorf("%q: %v, %v", given, got, err)
		}
	}
	for _, given := range []string{"", "x", "1..", "..5", "5..1", "1-5", "1..99999999999999999999"} {
		if _, err := ParseSeeds(given); err == nil || !strings.Contains(err.Error(), given) {
			t.Errorf("%q: %v", given, err)
		}
	}
}
