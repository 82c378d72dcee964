package workloads

import (
	"encoding/json"
	"math"
	"math/rand/v2"

	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/history/padding"
)

// The option that sets the size of the largest values, and its lowest value.
const LargestOption, SmallValues = "largest-value", "100B"

var largestValue = history.Option{
	Name: LargestOption, Usual: "random", Allowed: []string{"random", SmallValues, "64kB", "1MB", "8MB"},
	Doc: "the size of the largest values; random picks up to 1MB by the seed",
}

var valueSizes = map[string]int{SmallValues: smallValue, "64kB": 64_000, "1MB": 1_000_000, "8MB": 8_000_000}

const (
	smallValue = 100 // bytes; most values are no larger
	// bytesPerPut bounds the mean size of a value, so the larger values are, the rarer.
	bytesPerPut = 4000
	emptyValues = 30 // one value in 30 is empty
)

// sizes picks the sizes of values.
type sizes struct{ largest int }

// sizesOf returns sizes up to the option's value, or else up to one of the choices.
func sizesOf(p Params, r *rand.Rand, choices ...int) sizes {
	random := oneOf(r, choices...)
	if given, ok := valueSizes[p.Options[largestValue.Name]]; ok {
		return sizes{given}
	}
	return sizes{random}
}

// value returns the placeholder for a value with a unique number. Its size is usually small, and
// sometimes zero, the largest, or of any magnitude in between.
func (s sizes) value(r *rand.Rand, number int) string {
	size := 1 + r.IntN(smallValue)
	switch rarity := max(10, 2*s.largest/bytesPerPut); {
	case r.IntN(emptyValues) == 0:
		size = 0
	case r.IntN(rarity) == 0:
		size = s.largest
	case r.IntN(rarity) < 5:
		size = smallValue * (1 + zipf(r, s.largest/smallValue))
	}
	return padding.Value(number, size)
}

// zipf returns a number below n. The probability of k is roughly proportional to 1/(k+1).
func zipf(r *rand.Rand, n int) int { return min(n, int(math.Pow(float64(n+1), r.Float64()))) - 1 }

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// randomAt returns the random numbers for the i-th operation of a stream.
func randomAt(seed int64, i int) *rand.Rand {
	return rand.New(rand.NewPCG(gen.Draw(seed, i), uint64(i)))
}

// opOf returns an operation whose argument is plain data.
func opOf(f string, argument any) gen.Op {
	value, _ := json.Marshal(argument) // cannot fail for plain data
	return gen.Op{F: f, Value: value}
}
