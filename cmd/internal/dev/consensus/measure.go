package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"
)

// longerSeed is added to the seed for the longer soak, so that it does not repeat the others.
const longerSeed = 500

// A measurement compares builds on a sample of mutants.
type measurement struct {
	servers  []*server
	builds   []*build
	screener *build // makes the runs without faults

	taken  int             // mutants from the sample
	kept   []mutant        // those of them that pass without faults
	hunts  map[bench]*hunt // what these find is caught
	longer map[bench]*hunt // what these find is only shown to fail
}

func newMeasurement(servers []*server, builds []*build, screener *build) *measurement {
	m := &measurement{servers: servers, builds: builds, screener: screener, hunts: make(map[bench]*hunt), longer: make(map[bench]*hunt)}
	for _, b := range m.benches(builds...) {
		logf := func(format string, args ...any) {
			m.logf("%s, %s: %s", b.label, b.server.name, fmt.Sprintf(format, args...))
		}
		m.hunts[b] = &hunt{tester: b, limit: *limit, logf: logf, found: make(map[string]find), infected: make(map[string]bool)}
		m.longer[b] = &hunt{tester: b, shared: true, logf: logf, found: make(map[string]find), infected: make(map[string]bool)}
	}
	return m
}

// run takes batches of mutants until enough have been shown to fail, and then soaks the survivors.
// The batches do not depend on the builds, so each build's results serve in any comparison.
func (m *measurement) run(ctx context.Context, mutants []mutant) error {
	for i, batch := range slices.Collect(slices.Chunk(mutants, *batchSize)) {
		if len(m.shown()) >= *count {
			break
		}
		kept, err := m.screen(ctx, batch)
		if err != nil {
			return err
		}
		m.taken, m.kept = m.taken+len(batch), append(m.kept, kept...)
		m.logf("batch %d: %d of %d mutants pass without faults", i+1, len(kept), len(batch))
		if err := each(m.benches(m.builds...), func(b bench) error { return m.hunts[b].run(ctx, idsIn(b.server, kept), *seed+i) }); err != nil {
			return err
		}
		m.logf("batch %d: %d mutants so far have been shown to fail", i+1, len(m.shown()))
	}
	m.logf("soaking the mutants that were deferred")
	if err := each(m.benches(m.builds...), func(b bench) error { return m.hunts[b].finish(ctx, *seed) }); err != nil {
		return err
	}
	return m.soakSurvivors(ctx)
}

// screen returns those mutants of a batch that pass without faults.
func (m *measurement) screen(ctx context.Context, batch []mutant) ([]mutant, error) {
	fails := make([]bool, len(batch))
	err := each(m.benches(m.screener), func(b bench) error {
		healthy, err := b.quietRun(ctx, watch)
		if err != nil || !healthy.Passes {
			return errors.Join(err, fmt.Errorf("the unchanged %s has not passed without faults", b.server.name))
		}
		for _, build := range m.builds {
			m.hunts[bench{build, b.server}].usual = healthy.Infected
			m.longer[bench{build, b.server}].usual = healthy.Infected
		}
		// Only the mutants that the run infects can change it. Nearly half of those fail, so groups
		// would save nothing.
		for i, x := range batch {
			if x.server == b.server && slices.Contains(healthy.Infected, x.ID) {
				result, err := b.quietRun(ctx, []string{x.ID})
				if err != nil {
					return err
				}
				fails[i] = !result.Passes
			}
		}
		return nil
	})
	var kept []mutant
	for i, x := range batch {
		if !fails[i] {
			kept = append(kept, x)
		}
	}
	return kept, err
}

// soakSurvivors looks for more mutants that can fail. It leaves out those that have been deferred,
// since they would spend its time on disturbing another group.
func (m *measurement) soakSurvivors(ctx context.Context) error {
	shown := m.shown()
	survivors := slices.DeleteFunc(slices.Clone(m.kept), func(x mutant) bool {
		_, fails := shown[x]
		return fails || slices.ContainsFunc(m.builds, func(b *build) bool { return m.hunts[bench{b, x.server}].hasDeferred(x.ID) })
	})
	m.logf("soaking %d survivors together", len(survivors))
	return each(m.benches(m.builds...), func(b bench) error {
		for ids := range slices.Chunk(idsIn(b.server, survivors), mostOn) {
			m.longer[b].limit = *longer
			if err := m.longer[b].run(ctx, ids, *seed+longerSeed); err != nil {
				return err
			}
		}
		return nil
	})
}

// shown returns the mutants that any run has shown to fail alone.
func (m *measurement) shown() map[mutant]find {
	shown := make(map[mutant]find)
	for _, x := range m.kept {
		for _, b := range m.builds {
			for _, hunts := range []map[bench]*hunt{m.longer, m.hunts} {
				if f, found := hunts[bench{b, x.server}].found[x.ID]; found {
					shown[x] = f
				}
			}
		}
	}
	return shown
}

// benches returns each of some builds with each server.
func (m *measurement) benches(builds ...*build) (benches []bench) {
	for _, s := range m.servers {
		for _, b := range builds {
			benches = append(benches, bench{b, s})
		}
	}
	return benches
}

// each calls f for some benches, on up to -jobs cores.
func each(benches []bench, f func(bench) error) error {
	var wg sync.WaitGroup
	errs, cores := make([]error, len(benches)), make(chan struct{}, *jobs)
	for i, b := range benches {
		cores <- struct{}{}
		wg.Go(func() {
			errs[i] = f(b)
			<-cores
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// logf prints progress after the CPU time so far. No line may name a mutant.
func (m *measurement) logf(format string, args ...any) {
	total := m.screener.spent()
	for _, b := range m.builds {
		total += b.spent()
	}
	fmt.Fprintf(os.Stderr, "[%6s] %s\n", total.Round(time.Second), fmt.Sprintf(format, args...))
}
