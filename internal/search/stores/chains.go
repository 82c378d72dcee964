package stores

import (
	"fmt"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/stores/corpus"
	"rift/internal/search/stores/pick"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// keptSource is the source whose runs repeat the chains of a [corpus.Corpus], with their settings.
const keptSource = "kept chains"

// chainsWeight returns the weight of new chains. It grows as the untried items run out, since the
// likely ones come first. In a long soak, chains keep their share beside the checklists, since the
// crash states of a cluster can take hours.
func (s *Subject) chainsWeight() int {
	switch {
	case !s.triedAll():
		tried, all := s.triedItems(), len(s.items)
		return minorWeight + searchWeight*tried*tried/(all*all)
	case s.lacksStates() && !ledger.IsYoung(s.record):
		return searchWeight + s.checklistWeight()
	}
	return searchWeight + minorWeight
}

// openCorpus reads the corpus of a soak with chains, or that of an earlier soak.
func (s *Subject) openCorpus(system harness.System) {
	series, err := s.series.filled()
	if series.Options.Swarm = true; err != nil || len(s.items) == 0 || !series.HasChains(system) {
		return
	}
	var from string
	if s.corpus, from = corpus.Open(s.dir, system.Name()); from != "" {
		fmt.Fprintf(s.progress, "building on %s of faults from %s\n", plural.Count(len(s.corpus.Entries), "chain"), from)
	}
}

// kept returns the source for the corpus, if that has an entry.
func (s *Subject) kept() (soak.Source, bool) {
	return soak.Source{Name: keptSource, Weight: s.chainsWeight() / 4, Next: s.keptRun}, s.corpus != nil && len(s.corpus.Entries) > 0
}

// keptRun returns a run whose plan comes from the corpus. It has the boot of the run that it
// builds on, and so the same speeds of disks and links.
func (s *Subject) keptRun(number int) (Run, error) {
	const mostSeeds = 1 << 20
	r := history.Rand(s.series.Options.Seed, fmt.Sprintf("soak/%s/%d", keptSource, number))
	settings := s.corpus.PickSettings(r)
	series, err := s.series.filled()
	if err != nil {
		return Run{}, err
	}
	series.Options.Swarm = true
	o, err := series.Try(pick.Chains, uint64(settings.Turn), settings.Seed)
	if err != nil {
		return Run{}, err
	}
	generated, err := series.describe(o)
	if err != nil {
		return Run{}, err
	}
	t := generated.Test
	choices, _ := nemesis.ParseChoices(t.Nemesis) // they are those of a test
	slowness := nemesis.Slowness(t)
	plan := nemesis.AimedChains(r, time.Duration(float64(t.Time)/slowness), choices, func() nemesis.Aim { return s.corpus.PickAim(r, settings) })
	o.Nemesis, o.Swarm, o.Plan = nil, false, nemesis.Text(nemesis.Stretch(plan, slowness))
	o.Seed = runspec.WithSameBoot(settings.Seed, 1+r.IntN(mostSeeds))
	run, err := series.describe(o)
	if err != nil || len(plan) == 0 {
		s.log.Info("cannot repeat the chains of an earlier run", "error", err)
		return s.series.try(pick.Chains, mostSeeds+number)
	}
	run.Style, run.Turn, run.RepeatsLater = keptSource, s.record.Turns[keptSource], true
	return run, nil
}

// keepChains adds a run with chains to the corpus. The code that only an invalid run has reached is
// probably that of its failure, which needs no repeating.
func (s *Subject) keepChains(entry *ledger.Run, run *history.Run) {
	if s.corpus == nil || entry.Outcome != ledger.OutcomeValid || entry.Source != pick.Chains.Name && entry.Source != keptSource {
		return
	}
	settings := corpus.Settings{Turn: s.part.Number(entry.Turn) - 1, Seed: runspec.BootSeed(entry.Seed)}
	if at := slices.IndexFunc(s.corpus.Entries, func(e corpus.Entry) bool { return e.Seed == settings.Seed }); at >= 0 {
		settings = s.corpus.Entries[at].Settings
	}
	entry.Discovered += s.corpus.Add(run, settings)
	if err := s.corpus.Save(s.dir); err != nil {
		s.log.Warn("cannot save the chains for the next soak", "error", err)
	}
}
