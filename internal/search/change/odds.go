package change

import (
	"math"

	"rift/internal/history/difference"
	"rift/internal/search/ledger/finding"
)

const (
	// maxChance is how likely it may be that two equal builds differ as much as a change that gets
	// the blame. Few old failures get that far, since most recur with the same seed.
	maxChance = 5e-4
	// A failure is clearly more frequent if its rate has grown by this factor.
	clearly = 4
)

// originOf returns what the rates of two builds show so far. The base needs about as many failures
// as the change, since a single one may be that of an old bug with the same symptom.
func originOf(own, base finding.Rate) finding.Origin {
	ratio := float64(own.Failed*base.Tries) / float64(max(1, base.Failed*own.Tries))
	significant := own.Failed > 0 && base.Tries > 0 && difference.Chance(own.Failed, own.Tries, base.Failed, base.Tries) <= maxChance
	switch {
	case significant && base.Failed == 0:
		return finding.Introduced
	case significant && ratio >= clearly:
		return finding.MoreFrequent
	case base.Failed > 0 && ratio <= float64(base.Failed) && ratio < clearly:
		return finding.AlreadyPresent
	}
	return finding.OriginUnknown
}

// oddsOf returns how many times better a rate fits a build that has a bug than one that lacks it.
// usual is the chance that a try shows the bug. Other bugs may have its symptom, but more seldom.
func oddsOf(seen finding.Rate, usual float64) float64 {
	const seldom = 10
	return math.Pow(seldom, float64(seen.Failed)) * math.Pow((1-usual)/(1-usual/seldom), float64(seen.Tries-seen.Failed))
}
