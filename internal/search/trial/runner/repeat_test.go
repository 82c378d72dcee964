package runner

import "testing"

func TestFirstDifference(t *testing.T) {
	for _, tc := range []struct {
		a, b string
		line int
	}{
		{"", "", 0},
		{"a\nb\n", "a\nb\n", 0},
		{"a\nb\n", "a\nc\n", 2},
		{"a\nb\n", "a\n", 2},
		{"a\nb", "a\nb\n", 2},
		{"", "a\n", 1},
	} {
		if got := firstDifference([]byte(tc.a), []byte(tc.b)); got != tc.line {
			t.Errorf("%q and %q differ from line %d on, want %d", tc.a, tc.b, got, tc.line)
		}
	}
}
