package objects

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/objectstore/control"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// A Fault is one of the kind [Error].
type Fault struct {
	planned history.PlannedFault
	failure control.Failure
	node    string // whose request it has caught
	outcome control.Outcome
	open    bool // the service may have its rule
}

// Await makes the service hold a request of one of some nodes. It returns false if the context ends
// first. The event has no time.
func (f *Fault) Await(ctx context.Context, c fault.Cluster, nodes []string) (history.Event, bool, error) {
	if err := f.Release(ctx, c); err != nil {
		return history.Event{}, false, err
	}
	rule := control.Rule{ID: f.planned.ID, Failure: f.failure, Callers: lists.Map(nodes, func(node string) netip.Addr { return c.Peer(node).Addr() })}
	if t := f.planned.Trigger; t.AtRequest() {
		rule.Prefix, rule.Nth = t.Match, t.Nth
	}
	service, _ := Service(c)
	caught, err := service.Catch(ctx, rule)
	if f.open = true; ctx.Err() != nil {
		return history.Event{}, false, f.Release(ctx, c)
	} else if err != nil {
		return history.Event{}, false, err
	}
	const lead = 2 * time.Millisecond // a replay must tell the service in time
	f.node = nodes[slices.Index(rule.Callers, caught.Caller)]
	return history.Event{Node: f.node, Request: caught.Name, Nth: 1, Lead: lead, Text: fmt.Sprintf("when %s sent %q to S3", f.node, caught.Name)}, true, nil
}

// stepTime limits a request to the service, which must not be abandoned earlier.
const stepTime = 20 * time.Second

// Release lets a request pass that Await has caught, and ends the failures of an injected fault.
func (f *Fault) Release(ctx context.Context, c fault.Cluster) error {
	if !f.open {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stepTime)
	defer cancel()
	service, _ := Service(c)
	outcome, err := service.End(ctx, f.planned.ID)
	if f.open = err != nil; outcome.Failed > 0 {
		f.outcome = outcome
	}
	return err
}

// Inject makes the request fail. If it has caught none, it waits for the next one of its target.
func (f *Fault) Inject(ctx context.Context, c fault.Cluster, _ *rand.Rand) (e history.Evidence, err error) {
	if !f.open {
		waiting, cancel := context.WithTimeout(ctx, Wait)
		defer cancel()
		fault.InForce(ctx)
		if _, caught, err := f.Await(waiting, c, fault.Candidates(ctx, c, f.planned.Target)); !caught {
			return fault.Skip(fmt.Sprintf("the S3 service got no request that can have %s", f.failure)), err
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stepTime)
	defer cancel()
	service, _ := Service(c)
	if f.outcome, err = service.Inject(ctx, f.planned.ID); err != nil {
		return e, err
	}
	e = history.Evidence{Nodes: []string{f.node}, Proven: f.outcome.Failed > 0, Summary: f.describe()}
	if f.outcome.Applied > 0 || f.failure.Mode == control.Late {
		e.Measures = map[string]float64{history.MeasureApplies: 1}
	}
	return e, nil
}

// Prolong implements [fault.Prolonger].
func (f *Fault) Prolong(ctx context.Context, c fault.Cluster) {
	if service, _ := Service(c); f.open && f.failure.Stall {
		_, _ = service.Settle(ctx, f.planned.ID) // Heal reports a service that does not respond
	}
}

// Heal lets further attempts succeed, and restarts a node that has exited over the error.
func (f *Fault) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	err := f.Release(ctx, c)
	if err != nil || f.outcome.Failed == 0 {
		return fault.Skip("no request failed"), err
	}
	o := f.outcome
	e := history.Evidence{
		Nodes: []string{f.node}, Proven: true, Summary: f.describe(),
		Measures: map[string]float64{"failed_attempts": float64(o.Failed), "applied_attempts": float64(o.Applied)},
	}
	if o.Failed > 1 {
		e.Summary += fmt.Sprintf("; %d attempts failed in all", o.Failed)
	}
	if o.Others > 0 {
		e.Summary += "; S3 also refused " + plural.Count(o.Others, "other request") + " of that kind"
	}
	if o.Retry != 0 {
		e.Summary += fmt.Sprintf("; the next attempt got %d %s", o.Retry, http.StatusText(o.Retry))
	}
	if f.failure.Mode == control.Late && o.Applied > 0 {
		e.Summary += fmt.Sprintf("; the first attempt landed %s late", f.planned.For)
	}
	if _, up := c.Host(f.node); !up && c.Board().Claim(f.node, f.planned.ID, "down") == nil {
		defer c.Board().Release(f.node, f.planned.ID)
		_, err = lifecycle.Start(ctx, c, f.node)
		e.Summary += "; restarted " + f.node + ", which had exited"
	}
	return e, err
}

// describe says what has happened to the first attempt.
func (f *Fault) describe() string {
	method, _, _ := strings.Cut(f.outcome.Name, " ")
	request := fmt.Sprintf("%s %.120s", method, f.outcome.Object)
	status := fmt.Sprint(f.failure.Status, " ", http.StatusText(f.failure.Status))
	switch mode, applied := f.failure.Mode, f.outcome.Applied > 0; {
	case mode == control.Late:
		return fmt.Sprintf("the connection broke while S3 still had to apply %s", request)
	case mode == control.Short:
		return fmt.Sprintf("S3 left half of the keys of %s for the next page", request)
	case mode == control.Embedded:
		return fmt.Sprintf("S3 refused %s with an error inside a 200 response", request)
	case mode == control.Lost && applied:
		return fmt.Sprintf("S3 applied %s, but its response was lost", request)
	case mode == control.Lost:
		return fmt.Sprintf("S3's response to %s was lost", request)
	case applied:
		return fmt.Sprintf("S3 applied %s, but responded with %s", request, status)
	}
	return fmt.Sprintf("S3 refused %s with %s", request, status)
}
