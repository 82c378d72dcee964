package need

import "testing"

func TestRounds(t *testing.T) {
	for _, c := range []struct {
		full    string
		n, want int
	}{{"", 100, 20}, {"", 1, 1}, {"1", 100, 100}} {
		t.Setenv(fullVariable, c.full)
		if got := Rounds(c.n); got != c.want {
			t.Errorf("%s=%s: Rounds(%d) = %d, want %d", fullVariable, c.full, c.n, got, c.want)
		}
	}
}
