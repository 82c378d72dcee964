package pick

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/search/trial/runspec"
)

// A Style is a sequence of runs that test a store in one way. A soak divides its time among them.
type Style struct {
	Name   string
	Weight int // its share of the time, as long as all find equally much
	// Opening is how many of its runs a soak begins with. Together, those have every kind of fault
	// and every disk model.
	Opening int

	variants []*style // each as often as its weight says
	// Styles that use all workloads take turns at them. This one is at a place among so many.
	place, places uint64
}

// Styles returns the styles that fit the series, in the order of their opening runs. It returns
// none if the faults do not vary, or the nodes run as WebAssembly. [Series.Run] is for those.
func (s Series) Styles() (all []Style, err error) {
	system, err := runspec.FindSystem(s.Options.System, s.Options.Program)
	if err != nil || s.OnWasm() || !s.variesFaults() {
		return nil, err
	}
	largest := s.largest(system)
	c := s.choice(largest)
	if len(c.candidates) == 0 {
		return nil, nil
	}
	for _, st := range s.fitting(s.tables(system).soak, system) {
		at := slices.IndexFunc(all, func(other Style) bool { return other.Name == st.name })
		if at < 0 {
			at, all = len(all), append(all, Style{Name: st.name, Opening: st.openingRuns(c, len(largest.CrashDisks(system))), place: uint64(len(all))})
		}
		all[at].Weight++
		all[at].variants = append(all[at].variants, st)
	}
	for i := range all {
		all[i].places = uint64(len(all))
	}
	// Real time is scarce, so after the first style come those that get through their faults
	// soonest.
	if len(all) > 0 && s.Cluster != history.Simulated {
		slices.SortStableFunc(all[1:], func(a, b Style) int { return cmp.Compare(a.openingTime(), b.openingTime()) })
	}
	return all, nil
}

func (st Style) openingTime() time.Duration {
	return time.Duration(st.Opening) * st.variants[0].lengths[0].value
}

// openingRuns returns the [Style.Opening] for a choice of faults, and a number of disk models.
func (st *style) openingRuns(c choice, disks int) int {
	switch st.opening {
	case once:
		return 1
	case perDisk:
		return disks
	case perPortion:
		return len(c.portions())
	}
	return 0
}

// RunOf returns the options of a style's run that follows its first n, and has a seed. They depend
// on nothing else. The first runs are short, and the later ones may be longer.
func (s Series) RunOf(st Style, n uint64, seed int64) (runspec.Options, error) {
	system, err := runspec.FindSystem(s.Options.System, s.Options.Program)
	if err != nil {
		return runspec.Options{}, err
	}
	picked := *deck[*style]{seed: s.Options.Seed, stream: fmt.Sprint("variants/", st.Name), cards: st.variants}.card(n)
	t := turn{style: n, name: n, workload: s.broadWorkload(n*st.places + st.place)}
	if own := s.preferred(&picked); own != nil {
		t.workload = own[n%uint64(len(own))]
	}
	if n < uint64(max(st.Opening, shortRuns)) {
		limits := lowLimits
		if picked.scenarios && picked.usualFirst == (n%2 == 0) {
			limits = usualLimits
		}
		picked.lengths, picked.thresholds = picked.lengths[:1], weights[thresholds]{{1, limits}}
	}
	if picked.opening == perDisk {
		s = s.onDisk(system, n)
	}
	o, _ := s.configure(&picked, t, system, seed)
	return o, nil
}

// shortRuns is how many of a style's first runs have its shortest length, and low or usual limits.
const shortRuns = 2

// onDisk returns the series with the nth of the system's disk models, which take turns. The one
// that differs most from the default comes first, since all other runs prefer the default.
func (s Series) onDisk(system harness.System, n uint64) Series {
	if disks := s.Options.CrashDisks(system); len(disks) > 1 {
		s.Options.Disk, s.Options.Fixed.Disk = disks[(n+1)%uint64(len(disks))], true
	}
	return s
}
