package shrink_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/harness/shrink"
)

func TestOnlyTheHeldPlacesThatMatterAreLeft(t *testing.T) {
	held := strings.Split("abcdefghijklmnop", "")
	for _, needed := range [][]string{nil, {"c"}, {"b", "n"}} {
		found := shrink.Found{Fails: true, Held: held}
		try := func(_ context.Context, c shrink.Case) (shrink.Found, error) {
			if c.Holds != nil && slices.ContainsFunc(needed, func(place string) bool { return !slices.Contains(c.Holds, place) }) {
				return shrink.Found{}, nil
			}
			return found, nil
		}
		want := needed
		if needed == nil {
			want = []string{history.NoHolds}
		}
		got, err := shrink.Search{Try: try, Seeds: 1}.Smallest(t.Context(), found, shrink.Case{Nodes: 1, Clients: 1})
		if err != nil || !slices.Equal(got.Holds, want) {
			t.Errorf("got %q, %v; want %q", got.Holds, err, want)
		}
	}
}

func TestAPlaceIsFoundThatOthersHide(t *testing.T) {
	found, want := shrink.Found{Fails: true, Held: strings.Split("abcdefghijklmnop", "")}, []string{"c"}
	try := func(_ context.Context, c shrink.Case) (shrink.Found, error) {
		if c.Holds != nil && !slices.Equal(c.Holds, want) {
			return shrink.Found{}, nil
		}
		return found, nil
	}
	got, err := shrink.Search{Try: try, Seeds: 1}.Smallest(t.Context(), found, shrink.Case{Nodes: 1, Clients: 1})
	if err != nil || !slices.Equal(got.Holds, want) {
		t.Errorf("got %q, %v; want %q", got.Holds, err, want)
	}
}
