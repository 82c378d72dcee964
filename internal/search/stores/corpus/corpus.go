// Package corpus keeps the chains of faults that have made a store run rare code. A soak repeats
// them to inject further faults there, and so does the next soak in its results directory.
package corpus

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/nemesis"
)

// Limits of a corpus.
const (
	maxEntries, maxPlaces = 1000, 50_000
	// Code gets an entry from each of the first few runs that reach it.
	entriesPerPlace = 2
)

// A Corpus has what the runs with chains have shown about one store. The zero value is empty.
type Corpus struct {
	System  string           `json:"system"`
	Entries []Entry          `json:"entries"`
	Places  map[string]Count `json:"places"` // by their names in a plan
}

// Settings identify the generated run that has a certain workload, load and options. The options
// themselves are not kept, since the system file may no longer allow them.
type Settings struct {
	Turn int   `json:"turn"`
	Seed int64 `json:"seed"`
}

// An Entry is the beginning of a chain, and the rare code that ran after it.
type Entry struct {
	Settings
	Plan   string   `json:"plan"`             // with the times for [nemesis.ChainPace]
	Healed bool     `json:"healed,omitempty"` // the code ran when the last fault was healed
	Places []string `json:"places"`
}

// A Count says how well a place in the code has been tested.
type Count struct {
	Runs  int `json:"runs"`            // that have reached it
	Aimed int `json:"aimed,omitempty"` // chains that were meant for it
}

// Add learns from a run with chains, and returns how many places no earlier run had reached.
func (c *Corpus) Add(run *history.Run, s Settings) (added int) {
	if c.Places == nil {
		c.Places = make(map[string]Count)
	}
	first, speed := len(c.Entries), 1/nemesis.Slowness(run.Test)
	for _, code := range run.Simulation.RareCode {
		count, known := c.Places[code.Name]
		if !known && len(c.Places) >= maxPlaces {
			continue
		}
		if count.Runs++; !known {
			added++
		}
		if c.Places[code.Name] = count; count.Runs > entriesPerPlace {
			continue
		}
		chain, healed := nemesis.ChainUntil(run.Plan.Faults, run.Evidence, code.Time)
		e := Entry{Settings: s, Plan: nemesis.Text(nemesis.Stretch(chain, speed)), Healed: healed, Places: []string{code.Name}}
		if last := len(c.Entries) - 1; last >= first && c.Entries[last].Plan == e.Plan && c.Entries[last].Healed == healed {
			c.Entries[last].Places = append(c.Entries[last].Places, code.Name)
		} else if len(chain) > 0 {
			c.Entries = append(c.Entries, e)
		}
	}
	if len(c.Entries) > maxEntries {
		slices.SortStableFunc(c.Entries, func(a, b Entry) int { return cmp.Compare(c.worth(b), c.worth(a)) })
		c.Entries = c.Entries[:maxEntries*9/10]
	}
	return added
}

// weight returns the relative chance that the next chain is meant for a place.
func (c *Corpus) weight(place string) float64 {
	count := c.Places[place]
	return 1 / float64(max(1, count.Runs)*(1+max(0, count.Aimed)))
}

func (c *Corpus) worth(e Entry) (sum float64) {
	for _, place := range e.Places {
		sum += c.weight(place)
	}
	return sum
}

// PickSettings returns the settings of a random entry, of which there must be one.
func (c *Corpus) PickSettings(r *rand.Rand) Settings { return weighted(r, c.Entries, c.worth).Settings }

// PickAim returns a way to a place that a run with some settings has reached, and counts it.
func (c *Corpus) PickAim(r *rand.Rand, s Settings) nemesis.Aim {
	e := weighted(r, c.Entries, func(e Entry) float64 {
		if e.Settings != s {
			return 0
		}
		return c.worth(e)
	})
	place := weighted(r, e.Places, c.weight)
	c.Places[place] = Count{c.Places[place].Runs, c.Places[place].Aimed + 1}
	chain, _ := nemesis.Expand(e.Plan, r.Int64(), time.Hour) // a chain without faults is not used
	return nemesis.Aim{Chain: chain, Healed: e.Healed, Code: place}
}

// weighted returns a random element, with a chance in proportion to its weight.
func weighted[T any](r *rand.Rand, all []T, weight func(T) float64) (picked T) {
	total := 0.0
	for _, v := range all {
		w := weight(v)
		if total += w; r.Float64()*total < w {
			picked = v
		}
	}
	return picked
}

// forgetUnused removes the places that no entry has, if there are many. Each build has new ones.
func (c *Corpus) forgetUnused() {
	used := make(map[string]bool)
	for _, e := range c.Entries {
		for _, place := range e.Places {
			used[place] = true
		}
	}
	if len(c.Places) > maxPlaces/2 {
		maps.DeleteFunc(c.Places, func(place string, _ Count) bool { return !used[place] })
	}
}
