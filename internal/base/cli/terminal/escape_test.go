package terminal

import (
	"strings"
	"testing"
)

func TestEscapeControls(t *testing.T) {
	const in, want = "a\x1b[2J\a\x7f\u009b£ě\t\r\n", `a\u001b[2J\u0007\u007f\u009b` + "£ě\t\r\n"
	for cut := range len(in) {
		var out strings.Builder
		w := EscapeControls(&out)
		for _, part := range []string{in[:cut], in[cut:]} {
			if n, err := w.Write([]byte(part)); n != len(part) || err != nil {
				t.Fatal(n, err)
			}
		}
		if out.String() != want {
			t.Errorf("cut at %d: got %q, want %q", cut, out.String(), want)
		}
	}
}
