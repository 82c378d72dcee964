package pick

import (
	"fmt"

	"rift/harness/history"
)

// A deck deals values in shuffled rounds, each as often as it is in the deck. Independent picks
// would leave some out for long.
type deck[T any] struct {
	seed   int64
	stream string
	cards  []T
	// order, if not nil, rearranges a round after it has been shuffled.
	order func([]T) []T
}

// round returns the cards of a round, from 0.
func (d deck[T]) round(n uint64) (cards []T) {
	for _, i := range history.Rand(d.seed, fmt.Sprintf("soak/%s/%d", d.stream, n)).Perm(len(d.cards)) {
		cards = append(cards, d.cards[i])
	}
	if d.order != nil {
		return d.order(cards)
	}
	return cards
}

// card returns the card that follows the first n.
func (d deck[T]) card(n uint64) T {
	size := uint64(len(d.cards))
	return d.round(n / size)[n%size]
}

// count returns how many of the first n cards match.
func (d deck[T]) count(n uint64, matches func(T) bool) (total uint64) {
	size := uint64(len(d.cards))
	for i, card := range d.round(n / size) {
		if matches(card) {
			if total += n / size; uint64(i) < n%size {
				total++
			}
		}
	}
	return total
}
