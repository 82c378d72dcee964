package objectstore

import (
	"cmp"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"rift/internal/base/lists"
	"rift/internal/objectstore/control"
)

// A rule is the state of one fault.
type rule struct {
	control.Rule
	outcome control.Outcome
	since   time.Time
	// when its first and its latest attempt failed
	began, latest time.Time
	final         bool          // the SDK has said that the latest attempt was its last
	retried       time.Time     // when an attempt was let through
	first         *request      // nil until it has caught one
	caught        chan struct{} // closed then
	decided       chan response // gets the response to that request
	held          bool          // it has yet to get one
}

// A kind is all requests with one name.
type kind struct {
	traits       control.Traits // that any of them has had
	last         time.Time
	callers      map[netip.Addr]time.Time // when each last sent one
	failures     map[string]int           // by their descriptions
	tested       map[string][]int         // the IDs of those that have run their course
	stalledUntil time.Time
	missed       int // how often a rule has waited in vain since the last one
}

// maxKinds limits the names that are told apart. Others count as their method.
const maxKinds = 48

// serve returns the response to a request, which a fault may hold and change.
func (s *Server) serve(r *request) response {
	for s.mu.Lock(); s.isStalled(r); {
		if s.pause(); r.Context().Err() != nil {
			s.mu.Unlock()
			return response{}
		}
	}
	got, catcher := s.dispatch(r)
	s.mu.Unlock()
	if catcher == nil {
		return got
	}
	got = <-catcher.decided
	s.mu.Lock()
	applied := catcher.outcome.Applied > 0
	s.mu.Unlock()
	if applied {
		time.Sleep(suspense)
	}
	return got
}

// isStalled reports whether a request must wait because of [control.Failure.Stall]. A late write
// needs others to overtake it, so they wait only once it has landed.
func (s *Server) isStalled(r *request) bool {
	if k := s.kinds[r.name]; k != nil && time.Now().Before(k.stalledUntil) {
		return true
	}
	return slices.ContainsFunc(s.rules, func(f *rule) bool {
		return f.Stall && f.Mode != control.Late && f.outcome.Failed > 0 && f.first.name == r.name && !r.repeats(f.first) && !f.refuses(r)
	})
}

// pause releases the server's lock for a moment.
func (s *Server) pause() {
	s.mu.Unlock()
	time.Sleep(200 * time.Millisecond)
	s.mu.Lock()
}

// suspense is how long a write that was applied takes to fail. Other nodes can then read and
// overwrite it, even if its caller retries at once.
const suspense = 500 * time.Millisecond

// dispatch returns the response to a request, or the rule that has caught it.
func (s *Server) dispatch(r *request) (response, *rule) {
	if f := lists.First(s.rules, func(f *rule) bool { return f.outcome.Failed > 0 && f.outcome.Retry == 0 && r.repeats(f.first) }); f != nil {
		if f.outcome.Failed < f.Times {
			return s.fail(f, r), nil
		}
		got := s.apply(r)
		f.outcome.Retry, f.retried = got.status, time.Now()
		return got, nil
	}
	if len(s.rules) == 0 || s.ignored != "" && strings.Contains(r.URL.Path, s.ignored) {
		return s.apply(r), nil
	}
	traits := s.store.traits(r)
	s.note(r, traits)
	if f := lists.First(s.rules, func(f *rule) bool { return f.refuses(r) }); f != nil {
		return f.refuse(), nil
	}
	// Few requests can be shortened, so the other rules must not take those.
	shortening := lists.Filter(s.rules, func(f *rule) bool { return f.Mode == control.Short })
	for _, f := range lists.AddOnce(shortening, s.rules...) {
		if !f.Applies(traits) || !s.accepts(f, r) {
			continue
		}
		if f.Nth--; f.Nth <= 0 {
			f.first, f.held = r, true
			f.outcome = control.Outcome{Caller: r.caller, Name: r.name, Object: r.URL.EscapedPath()}
			close(f.caught)
			return response{}, f
		}
	}
	return s.apply(r), nil
}

// note records the kind of a request.
func (s *Server) note(r *request, traits control.Traits) {
	if s.kinds[r.name] == nil && len(s.kinds) >= maxKinds {
		r.name = r.Method + " /"
	}
	if s.kinds[r.name] == nil {
		s.kinds[r.name] = &kind{callers: make(map[netip.Addr]time.Time), failures: make(map[string]int), tested: make(map[string][]int)}
	}
	k := s.kinds[r.name]
	k.traits, k.last = k.traits.Union(traits), time.Now()
	k.callers[r.caller], k.missed = k.last, 0
}

// accepts reports whether a rule may catch a request. A write whose condition fails would show
// nothing.
func (s *Server) accepts(f *rule, r *request) bool {
	if f.first != nil || !slices.Contains(f.Callers, r.caller) || !strings.HasPrefix(r.name, f.Prefix) {
		return false
	}
	if r.writes() && s.store.checkWrite(r) != nil {
		return false
	}
	if f.Prefix == "" && f.Times == 1 && f.Mode != control.Short && (s.isRecovering(r.caller) || s.isLastUndisturbed(r)) {
		f.since = time.Now()
		return false
	}
	patience, recent := time.Second, 5*time.Second
	if f.Stall { // few of those fit into a run, and each holds up the store
		patience, recent = 4*time.Second, time.Minute
	}
	for _, other := range s.kinds {
		if f.Prefix != "" || time.Since(other.last) >= recent || !f.Applies(other.traits) || other.rank(f) >= s.kinds[r.name].rank(f) {
			continue
		}
		if time.Since(f.since) < patience {
			return false
		}
		other.missed++
	}
	return true
}

// isRecovering reports whether a node has just retried a request. It gets the time to finish that
// operation, since further failures would hide the outcome.
func (s *Server) isRecovering(caller netip.Addr) bool {
	const rest = 100 * time.Millisecond
	return slices.ContainsFunc(s.rules, func(f *rule) bool { return f.outcome.Caller == caller && time.Since(f.retried) < rest })
}

// isLastUndisturbed reports whether other nodes send such requests too, and all wait to retry one.
// One node must continue, or no client sees what happens between a failure and its retry.
func (s *Server) isLastUndisturbed(r *request) bool {
	waiting := 0
	for caller, last := range s.kinds[r.name].callers {
		switch {
		case caller == r.caller:
		case slices.ContainsFunc(s.rules, func(f *rule) bool { return f.outcome.Caller == caller && f.outcome.Retry == 0 }):
			waiting++
		case time.Since(last) < time.Second:
			return false
		}
	}
	return waiting > 0
}

// rank is lowest for the kind that a rule prefers. Writes get most of the failures.
func (k *kind) rank(f *rule) int {
	const writesPerRead = 4
	if k.traits.Writes {
		return k.missed + k.failures[f.String()]
	}
	return k.missed + 1 + writesPerRead*k.failures[f.String()]
}

var errorCodes = map[int]string{
	http.StatusInternalServerError: "InternalError", http.StatusServiceUnavailable: "SlowDown", http.StatusConflict: "ConditionalRequestConflict",
}

func injectedError(status int) apiError {
	return apiError{status, errorCodes[status], "Rift has injected this error."}
}

// fail makes one attempt fail.
func (s *Server) fail(f *rule, r *request) response {
	if f.Mode == control.Short && !s.store.canShorten(r) { // its keys have been deleted meanwhile
		return s.apply(r)
	}
	var got response
	f.began, f.latest = cmp.Or(f.began, time.Now()), time.Now()
	f.final = r.isFinalAttempt()
	if f.outcome.Failed++; f.Mode == control.After || f.Mode == control.Lost {
		got = s.applyFor(f, r)
	}
	switch {
	case f.Mode == control.Embedded:
		return embed(r, injectedError(http.StatusInternalServerError))
	case f.Mode == control.Short:
		shortened := *r
		shortened.shortened = true
		return s.apply(&shortened)
	case f.Status != 0:
		return injectedError(f.Status).response()
	case r.Method == http.MethodGet && got.succeeded() && len(got.body) > 0:
		got.breaks = true
		return got
	}
	return response{}
}

// refuses reports whether a request fails because it is of the same kind, and from the same node,
// as one that must get an error at every attempt. A retry may have another name or another body, so
// the service cannot tell it from a new request.
func (f *rule) refuses(r *request) bool {
	return f.Times >= control.Persistent && (f.Mode == control.Before || f.Mode == control.After) &&
		f.outcome.Failed > 0 && r.caller == f.first.caller && r.name == f.first.name && !f.ranItsCourse()
}

// refuse returns the error for such a request. It has no effect, since that might repair what the
// first failure has broken.
func (f *rule) refuse() response {
	f.outcome.Others++
	f.final = false            // the store may retry after its SDK has given up
	if f.outcome.Failed == 1 { // no attempt has been like the first, so this may be its retry
		f.latest = time.Now()
	}
	return injectedError(f.Status).response()
}

// ranItsCourse reports whether a fault has failed all the attempts that it could. A caller has
// given up if it has been silent for longer than any backoff would explain. One that keeps trying
// for long may never do so.
func (f *rule) ranItsCourse() bool {
	const backoff, long = 2500 * time.Millisecond, 14 * time.Second
	attempts := f.outcome.Failed
	if attempts == 1 {
		attempts += f.outcome.Others
	}
	gaveUp := time.Since(f.latest) > time.Duration(attempts)*backoff+f.latest.Sub(f.began) || f.final && time.Since(f.latest) > time.Second
	return f.outcome.Failed >= f.Times || f.outcome.Failed > 0 && (gaveUp || time.Since(f.began) >= long)
}

// applyFor executes a request whose caller does not learn of that.
func (s *Server) applyFor(f *rule, r *request) response {
	got := s.apply(r)
	if r.writes() && got.succeeded() {
		f.outcome.Applied++
	}
	return got
}
