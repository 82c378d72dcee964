package clocks

import (
	"testing"
	"time"

	"rift/nemesis/vdso"
)

func TestOneInexactReadingDoesNotSpoilARate(t *testing.T) {
	const exact = 50 * time.Microsecond
	earlier := []vdso.Reading{{Error: 100 * time.Millisecond}, {At: 200 * time.Millisecond, Error: exact}, {At: 400 * time.Millisecond, Error: exact}}
	if got := bestStart(earlier, vdso.Reading{At: time.Second, Error: exact}); got != earlier[1] {
		t.Errorf("the interval starts at %+v", got)
	}
}
