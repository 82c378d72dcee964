package shrink

import (
	"context"
	"iter"
	"sync"

	"rift/harness/history"
)

// A lookahead gives a search several jobs without changing its course. Most candidates pass, so it
// runs a second search that assumes that they all do, and tries the cases of that one early. When a
// candidate fails, those guesses are dropped, and the second search begins anew.
type lookahead struct {
	search Search
	found  Found
	starts []Case

	// What the real search has learned so far, in order.
	results []Found
	milder  [][]history.PlannedFault

	next    func() (Case, bool) // the second search; nil if there is none
	stop    func()
	guesses []guess // in progress, in order
	trying  sync.WaitGroup
}

// A guess is a case that is being tried.
type guess struct {
	digest digest
	cancel context.CancelFunc
	done   chan func() (Found, error)
}

// sequential returns the search that tries one case at a time, with the help of the lookahead.
func (l *lookahead) sequential() Search {
	s := l.search
	if s.Try, s.Jobs = l.try, 1; s.Milder != nil {
		s.Milder = func(f history.PlannedFault) []history.PlannedFault {
			l.milder = append(l.milder, l.search.Milder(f))
			return l.milder[len(l.milder)-1]
		}
	}
	return s
}

func (l *lookahead) try(ctx context.Context, c Case) (Found, error) {
	if len(l.guesses) == 0 || l.guesses[0].digest != c.digest() {
		l.drop()
		l.next, l.stop = iter.Pull(l.forecast)
		l.next() // that is c
		l.begin(ctx, c)
	}
	for len(l.guesses) < l.search.Jobs {
		later, ok := l.next()
		if !ok {
			break
		}
		l.begin(ctx, later)
	}
	found, err := (<-l.guesses[0].done)()
	if l.guesses = l.guesses[1:]; found.Fails {
		l.drop()
	}
	recorded := found
	recorded.Use = nil
	l.results = append(l.results, recorded)
	return found, err
}

func (l *lookahead) begin(ctx context.Context, c Case) {
	ctx, cancel := context.WithCancel(ctx)
	g := guess{c.digest(), cancel, make(chan func() (Found, error), 1)}
	l.guesses = append(l.guesses, g)
	l.trying.Go(func() {
		defer cancel()
		found, err := l.search.Try(ctx, c)
		g.done <- func() (Found, error) { return found, err }
	})
}

// forecast yields the cases that the search tries from now on, if none of them fails. It ends where
// the search would call Milder, whose results it cannot know.
func (l *lookahead) forecast(yield func(Case) bool) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	s, results, milder := l.search, l.results, l.milder
	s.Jobs, s.Tell = 1, nil
	s.Try = func(_ context.Context, c Case) (found Found, _ error) {
		if len(results) > 0 {
			found, results = results[0], results[1:]
		} else if !yield(c) {
			cancel()
		}
		return found, ctx.Err()
	}
	if s.Milder != nil {
		s.Milder = func(history.PlannedFault) (all []history.PlannedFault) {
			if len(milder) == 0 {
				cancel()
				return nil
			}
			all, milder = milder[0], milder[1:]
			return all
		}
	}
	_, _ = s.Smallest(ctx, l.found, l.starts...) // only its course matters
}

// drop cancels the guesses, and ends the second search.
func (l *lookahead) drop() {
	for _, g := range l.guesses {
		g.cancel()
	}
	if l.guesses = nil; l.stop != nil {
		l.stop()
	}
}

// end waits until no case is being tried.
func (l *lookahead) end() {
	l.drop()
	l.trying.Wait()
}
