package objectstore

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"time"

	"rift/internal/base/lists"
	"rift/internal/objectstore/control"
)

// Controls returns the handler for the protocol of package control.
func (s *Server) Controls() http.Handler {
	mux := http.NewServeMux()
	mux.Handle(control.CatchPath, handler(s, s.catch))
	mux.Handle(control.InjectPath, handler(s, s.inject))
	mux.Handle(control.SettlePath, handler(s, s.settle))
	mux.Handle(control.EndPath, handler(s, s.end))
	mux.Handle(control.ReportPath, handler(s, s.report))
	return mux
}

// handler returns a handler that takes a step while it holds the server's lock.
func handler[T any](s *Server, step func(context.Context, control.Rule) T) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var in control.Rule
		body, _ := io.ReadAll(r.Body) // only then does the context end with the connection
		if err := json.Unmarshal(body, &in); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		s.mu.Lock()
		out := step(r.Context(), in)
		s.mu.Unlock()
		_ = json.NewEncoder(w).Encode(out) // the harness notices
	}
}

func (s *Server) catch(ctx context.Context, r control.Rule) control.Outcome {
	f := &rule{Rule: r, since: time.Now(), caught: make(chan struct{}), decided: make(chan response, 1)}
	s.rules = append(s.rules, f)
	s.mu.Unlock()
	select {
	case <-f.caught:
	case <-ctx.Done():
	}
	if s.mu.Lock(); ctx.Err() != nil {
		s.remove(f)
	}
	return f.outcome
}

func (s *Server) inject(_ context.Context, r control.Rule) control.Outcome {
	f := lists.First(s.rules, func(f *rule) bool { return f.ID == r.ID && f.held })
	if f == nil {
		return control.Outcome{}
	}
	f.held = false
	f.decided <- s.fail(f, f.first)
	s.kinds[f.first.name].failures[f.String()]++
	return f.outcome
}

func (s *Server) settle(ctx context.Context, r control.Rule) control.Outcome {
	f := lists.First(s.rules, func(f *rule) bool { return f.ID == r.ID && f.outcome.Failed > 0 })
	if f == nil {
		return control.Outcome{}
	}
	for ctx.Err() == nil && !f.ranItsCourse() {
		s.pause()
	}
	return f.outcome
}

func (s *Server) end(_ context.Context, r control.Rule) (last control.Outcome) {
	for _, f := range lists.Filter(s.rules, func(f *rule) bool { return f.ID == r.ID }) {
		if s.remove(f); f.Mode == control.Late && f.outcome.Failed > 0 {
			s.applyFor(f, f.first)
		}
		if last = f.outcome; f.ranItsCourse() {
			tested := s.kinds[f.first.name].tested
			tested[f.String()] = append(tested[f.String()], f.ID)
		}
		if f.Stall && last.Failed > 0 {
			s.kinds[f.first.name].stalledUntil = time.Now().Add(control.StallTime)
		}
	}
	return last
}

// remove removes a rule, and serves the request that it holds.
func (s *Server) remove(f *rule) {
	if s.rules = slices.DeleteFunc(s.rules, func(other *rule) bool { return other == f }); f.held {
		f.held = false
		f.decided <- s.apply(f.first)
	}
}

func (s *Server) report(context.Context, control.Rule) control.Report {
	report := control.Report{Tried: make(map[string]map[string][]int), Unsupported: slices.Clone(s.unsupported)}
	for name, k := range s.kinds {
		report.Tried[name] = make(map[string][]int)
		for _, f := range slices.Concat(control.Required, control.BeforeCrashes) {
			if f.Applies(k.traits) {
				report.Tried[name][f.String()] = k.tested[f.String()]
			}
		}
	}
	return report
}
