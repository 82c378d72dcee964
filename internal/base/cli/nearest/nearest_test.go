package nearest

import (
	"errors"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestHint(t *testing.T) {
	allowed := []string{"register", "set", "bank"}
	for given, want := range map[string]string{
		"registr": ` (did you mean "register"?): must be one of register, set, bank`,
		"st":      ` (did you mean "set"?): must be one of register, set, bank`,
		"8et":     `: must be one of register, set, bank`,
		"queue":   `: must be one of register, set, bank`,
	} {
		if got := Hint(given, allowed); got != want {
			t.Errorf("Hint(%q) = %q, want %q", given, got, want)
		}
	}
}

func TestHintWithoutAChoice(t *testing.T) {
	if got := Hint("m", []string{"n"}); got != ": must be n" {
		t.Errorf("one name: got %q", got)
	}
	if got := Hint("m", nil); got != ": there are none to choose from" {
		t.Errorf("no names: got %q", got)
	}
}

func TestNamePrefersTheSameLetters(t *testing.T) {
	if got := Name("raed", []string{"add", "read", "release"}); got != "read" {
		t.Errorf("got %q", got)
	}
}

func TestFlag(t *testing.T) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.Duration("time", 0, "")
	if err := Flag(flags.Parse([]string{"--tme", "1s"}), flags); err == nil || !strings.HasSuffix(err.Error(), "did you mean --time?") {
		t.Errorf("--tme: %v", err)
	}
	if err := Flag(flags.Parse([]string{"--workload", "set"}), flags); err == nil || strings.Contains(err.Error(), "did you mean") {
		t.Errorf("--workload: %v", err)
	}
	if other := errors.New("other"); !errors.Is(Flag(other, flags), other) {
		t.Error("another error is changed")
	}
}
