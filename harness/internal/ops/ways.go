package ops

import (
	"math/rand/v2"

	"rift/harness/history"
)

// Varied reports whether a test has the option requests=varied. A client then performs a function
// in several ways, some of which a merely compatible store may not support.
func Varied(t history.Test) bool { return t.Options["requests"] == "varied" }

// Way picks one of n ways to perform an operation. It depends only on the operation's index.
func Way(op history.Op, n int) int { return rand.New(rand.NewPCG(uint64(op.Index), 0)).IntN(n) }
