package diskmodel

import (
	"slices"
	"strconv"
	"strings"
)

// An exact loss spells out the choices that a random one would make: "exact-1-0-2.0.1". The first
// number picks one of nameLosses for the directory changes. Each further group is for one of the
// files with unsynced changes, in the order of their paths. It picks one of fileLosses, and then
// makes the choices of that. A choice that is left out is 0, which loses the least.
const exactPrefix = "exact"

var (
	nameLosses = []Loss{Data, Names, OlderNames}
	fileLosses = []Loss{Names, Data, RandomPages, TornSectors}
)

// Nothing is the exact loss that keeps all it can.
const Nothing Loss = exactPrefix + "-0"

// exact returns the loss with some choices for the directory changes, and for each file.
func exact(names int, files ...[]int64) Loss {
	text := strconv.AppendInt([]byte(exactPrefix+"-"), int64(names), 10)
	for len(files) > 0 && len(files[len(files)-1]) == 0 {
		files = files[:len(files)-1]
	}
	for _, file := range files {
		if text = append(text, '-'); len(file) == 0 {
			text = append(text, '0')
		}
		for i, n := range file {
			if i > 0 {
				text = append(text, '.')
			}
			text = strconv.AppendInt(text, n, 10)
		}
	}
	return Loss(text)
}

// groups returns the choices of an exact loss, or nil for any other.
func (l Loss) groups() (all [][]int64) {
	rest, ok := strings.CutPrefix(string(l), exactPrefix+"-")
	if !ok {
		return nil
	}
	for group := range strings.SplitSeq(rest, "-") {
		var numbers []int64
		for number := range strings.SplitSeq(group, ".") {
			n, err := strconv.ParseUint(number, 10, 63)
			if err != nil {
				return nil
			}
			numbers = append(numbers, int64(n))
		}
		all = append(all, numbers)
	}
	return all
}

// Exact reports whether a loss spells out its choices, rather than being one of [Losses].
func (l Loss) Exact() bool { return l.groups() != nil }

// Kind returns the name of a loss, which is the same for all exact ones.
func (l Loss) Kind() string {
	if l.Exact() {
		return exactPrefix
	}
	return string(l)
}

// Valid reports whether a loss is an exact one, or one of [Losses].
func (l Loss) Valid() bool { return slices.Contains(Losses, l) || l.Exact() }

// Tears reports whether a loss may keep some of a file's changes and lose others.
func (l Loss) Tears() bool {
	if groups := l.groups(); groups != nil {
		return slices.ContainsFunc(groups[1:], func(file []int64) bool { return (&choices{made: file}).of(fileLosses).random() })
	}
	return l.random() || l == FirstHalf || l == SecondHalf || l == Length
}

// ofNames returns the one of [Losses] that does the same to directory changes.
func (l Loss) ofNames() Loss {
	if groups := l.groups(); groups != nil {
		return (&choices{made: groups[0]}).of(nameLosses)
	}
	return l
}

// A chooser makes the choices of a random loss. The highest number loses the least.
type chooser interface {
	IntN(n int) int
	Int64N(n int64) int64
}

// choices is the chooser of an exact loss.
type choices struct {
	made    []int64
	options []int64 // how many there were for each choice so far
}

// next returns the next choice among n options. A plan may be run with another build, so a choice
// that is out of range means the last option.
func (c *choices) next(n int64) int64 {
	if c.options = append(c.options, n); len(c.options) > len(c.made) {
		return 0
	}
	return min(c.made[len(c.options)-1], n-1)
}

func (c *choices) of(losses []Loss) Loss { return losses[c.next(int64(len(losses)))] }
func (c *choices) IntN(n int) int        { return int(c.Int64N(int64(n))) }
func (c *choices) Int64N(n int64) int64  { return n - 1 - c.next(n) }

// explore calls try with each series of choices that it can make, but at most limit times. Series
// with smaller sums come first. It reports whether it has tried them all.
func explore(limit int, try func(*choices)) (complete bool) {
	queue, complete := [][]int64{nil}, true
	for i := 0; i < len(queue); i++ {
		c := &choices{made: queue[i]}
		try(c)
		for at := max(0, len(c.made)-1); at < len(c.options) && complete; at++ {
			next := make([]int64, at+1)
			copy(next, c.made)
			if next[at]++; next[at] == c.options[at] {
				continue
			}
			if complete = len(queue) < limit; complete {
				queue = append(queue, next)
			}
		}
	}
	return complete
}
