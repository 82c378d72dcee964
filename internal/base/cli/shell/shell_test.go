package shell

import (
	"os/exec"
	"strings"
	"testing"
)

// TestLineIsReadBack has a shell take apart what was quoted.
func TestLineIsReadBack(t *testing.T) {
	args := []string{"plain", "kill:leader+one", "my test", "a=it's", "", "$HOME", "*", "a\nb", `"`}
	out, err := exec.Command("sh", "-c", `printf '%s|' `+Line(args)).Output()
	if want := strings.Join(args, "|") + "|"; err != nil || string(out) != want {
		t.Errorf("got %q, %v, want %q", out, err, want)
	}
	if got, want := Line(args[:4]), `plain kill:leader+one 'my test' 'a=it'\''s'`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
