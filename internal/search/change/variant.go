package change

import (
	"cmp"
	"slices"

	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
)

// A variant is a way to repeat a failure. Both builds get the same one in each try, so preferring
// that which has told them apart so far favours neither.
type variant struct {
	generates bool // it generates the faults anew, since the recorded ones may hit the wrong nodes
	plain     bool // see [Builds.plain]

	tries int
	lead  int // how many more of those the change has failed than its base
}

type variants []*variant

// variants returns those that the comparison's test allows.
func (c *comparison) variants() variants {
	all := variants{{}, {plain: true}}
	if c.original.Plan == "" && len(c.original.Nemesis) > 0 {
		all = append(all, &variant{generates: true}, &variant{generates: true, plain: true})
	}
	return all
}

// next returns the most promising variant, given the rates so far. A plain one is worth a try only
// if the change seems to be worse, but an old bug blurs the difference.
func (all variants) next(b finding.Baseline) *variant {
	const suspicious = 3
	blurred := b.Base.Failed > 0 && b.Own.Failed >= b.Base.Failed+suspicious
	promise := func(v *variant) float64 { return float64(v.lead+1) / float64(v.tries+1) }
	return slices.MaxFunc(lists.Filter(all, func(v *variant) bool { return blurred || !v.plain }), func(v, w *variant) int {
		return cmp.Compare(promise(v), promise(w))
	})
}

func (v *variant) learn(own, base trial.Result) {
	if v.tries++; own == trial.Failed {
		v.lead++
	}
	if base == trial.Failed {
		v.lead--
	}
}
