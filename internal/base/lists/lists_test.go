package lists

import (
	"reflect"
	"slices"
	"strconv"
	"testing"
)

func TestResults(t *testing.T) {
	type name string
	mixed, odd := []int{1, 4, 3, 2}, []int{1, 3}
	even := func(n int) bool { return n%2 == 0 }
	both := func(n int, ok bool) []any { return []any{n, ok} }
	for what, c := range map[string]struct{ got, want any }{
		"Map":                    {Map(odd, strconv.Itoa), []string{"1", "3"}},
		"Map of an empty list":   {Map([]int{}, strconv.Itoa), []string(nil)},
		"Strings":                {Strings([]name{"b", "a"}), []string{"b", "a"}},
		"Join":                   {Join(odd, ", ", strconv.Itoa), "1, 3"},
		"Filter":                 {Filter(mixed, even), []int{4, 2}},
		"Filter without a match": {Filter(odd, even), []int(nil)},
		"Count":                  {Count(mixed[1:], even), 2},
		"Find":                   {both(Find(mixed, even)), both(4, true)},
		"Find without a match":   {both(Find(odd, even)), both(0, false)},
		"First":                  {First(mixed, even), 4},
		"First without a match":  {First(odd, even), 0},
		"AddOnce":                {AddOnce(odd, 3, 2, 2), []int{1, 3, 2}},
		"the input afterwards":   {mixed, []int{1, 4, 3, 2}},
	} {
		if !reflect.DeepEqual(c.got, c.want) {
			t.Errorf("%s: got %#v, want %#v", what, c.got, c.want)
		}
	}
}

func TestInTurns(t *testing.T) {
	got := InTurns([]string{"a1", "a2", "b1", "a3", "c1", "b2"}, func(s string) byte { return s[0] })
	if want := []string{"a1", "b1", "c1", "a2", "b2", "a3"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
