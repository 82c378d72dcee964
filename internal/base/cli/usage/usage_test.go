package usage

import (
	"errors"
	"fmt"
	"io/fs"
	"testing"
)

func TestIs(t *testing.T) {
	for _, c := range []struct {
		err  error
		want bool
	}{
		{Errorf("invalid --time %s", "-1s"), true},
		{Wrap(fs.ErrNotExist), true},
		{fmt.Errorf("run: %w", Errorf("--time")), true},
		{errors.Join(fs.ErrNotExist, Errorf("--time")), true},
		{fs.ErrNotExist, false},
		{nil, false},
		{Wrap(nil), false},
	} {
		if got := Is(c.err); got != c.want {
			t.Errorf("Is(%v) = %t, want %t", c.err, got, c.want)
		}
	}
	if err := Wrap(fs.ErrNotExist); !errors.Is(err, fs.ErrNotExist) || err.Error() != fs.ErrNotExist.Error() {
		t.Errorf("the marked error is %v", err)
	}
}

func TestFind(t *testing.T) {
	name := func(n int) string { return fmt.Sprint("number", n) }
	if n, err := Find("--n", "number2", []int{1, 2}, name); n != 2 || err != nil {
		t.Errorf("got %d, %v", n, err)
	}
	const want = `invalid --n "numbr2" (did you mean "number2"?): must be one of number1, number2`
	if _, err := Find("--n", "numbr2", []int{1, 2}, name); !Is(err) || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestOneOf(t *testing.T) {
	if err := OneOf("--as", "ran", []string{"plan", "ran"}); err != nil {
		t.Error(err)
	}
	const want = `invalid --as "run" (did you mean "ran"?): must be one of plan, ran`
	if err := OneOf("--as", "run", []string{"plan", "ran"}); !Is(err) || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
