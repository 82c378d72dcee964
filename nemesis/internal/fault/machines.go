package fault

import (
	"context"
	"math/rand/v2"
	"slices"

	"rift/internal/remote"
)

// Remote reports whether nodes of the cluster run on other machines than the harness.
func Remote(c Cluster) bool {
	return slices.ContainsFunc(c.Nodes(), func(node string) bool {
		h, _ := c.Host(node)
		return h.Machine != nil
	})
}

// NewHostCheck declares a check that runs on a node's machine, and returns a Kind's Able that makes
// it for each running node. Call it only to initialize a package variable.
func NewHostCheck(name string, check func(Host) error) func(Cluster) error {
	f := remote.NewFunc(name, func(_ context.Context, h Host) (remote.None, error) {
		return remote.None{}, check(h)
	})
	return func(c Cluster) error {
		for _, node := range c.Nodes() {
			if h, up := c.Host(node); up {
				if _, err := f.Call(context.Background(), h.Machine, h); err != nil {
					return err
				}
			}
		}
		return nil
	}
}

// Seed is a source of random numbers in a form that can be sent to another machine.
type Seed [2]uint64

// DrawSeed draws a seed.
func DrawSeed(r *rand.Rand) Seed { return Seed{r.Uint64(), r.Uint64()} }

// Rand returns the numbers of the seed.
func (s Seed) Rand() *rand.Rand { return rand.New(rand.NewPCG(s[0], s[1])) }
