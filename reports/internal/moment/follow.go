package moment

import (
	"sort"
	"time"

	"rift/harness/history"
	"rift/internal/history/tape"
)

// atOnce is the most time between an invocation and its request, or between a response and its
// completion. In a simulation, the clients take next to none.
const atOnce = 50 * time.Microsecond

func atOnceAfter(t, earlier time.Duration) bool { return earlier <= t && t-earlier <= atOnce }

// Owners says which operation has caused a message, as far as the record shows that. It maps the ID
// of a message to the index of an invocation.
type Owners map[int]int

// Follow follows the operations through the run's messages. An operation has its own requests, the
// requests that a node sent to another service while it served one of those, and their responses.
func (r Run) Follow() Owners {
	owners := r.clientRequests()
	for _, m := range r.Messages {
		op, known := owners[m.Request]
		// What replicas send to each other meanwhile may as well be a heartbeat.
		if !known && r.Test.Role(m.From) != r.Test.Role(m.To) {
			op, known = owners[m.Serves]
		}
		if known {
			owners[m.ID] = op
		}
	}
	return owners
}

// clientRequests matches the clients' requests with operations.
func (r Run) clientRequests() Owners {
	ended := make(map[int]time.Duration) // when the last response to each request arrived
	for _, m := range r.Messages {
		if m.Response && m.Arrived != history.Never {
			ended[m.Request] = m.Arrived
		}
	}
	owners := make(Owners)
	var open []*history.Operation
	next := 0
	for _, m := range r.Messages {
		if m.From != tape.Clients || m.ID == 0 || m.Request != 0 || m.Response || m.Reset {
			continue
		}
		invoked := next + sort.Search(len(r.Ops)-next, func(i int) bool { return r.Ops[next+i].Invoked > m.Sent })
		for ; next < invoked; next++ {
			open = append(open, &r.Ops[next])
		}
		open = stillOpen(open, m.Sent)
		if o := sender(open, m, ended[m.ID]); o != nil {
			owners[m.ID] = o.Index
		}
	}
	return owners
}

func stillOpen(ops []*history.Operation, at time.Duration) []*history.Operation {
	open := ops[:0]
	for _, o := range ops {
		if o.Completed >= at {
			open = append(open, o)
		}
	}
	return open
}

// sender returns the one operation that ended with a request's response, or else the one that began
// with the request. It returns nil if there are none or several. ended is 0 without a response.
func sender(open []*history.Operation, request history.Message, ended time.Duration) *history.Operation {
	var ends, begins, both []*history.Operation
	for _, o := range open {
		if o.Node != request.To || o.Completed < ended && o.Type == history.OK {
			continue
		}
		atEnd := ended > 0 && atOnceAfter(o.Completed, ended)
		atStart := atOnceAfter(request.Sent, o.Invoked) || request.Dialed > 0 && atOnceAfter(request.Dialed, o.Invoked)
		if atEnd {
			ends = append(ends, o)
		}
		if atStart {
			begins = append(begins, o)
		}
		if atEnd && atStart {
			both = append(both, o)
		}
	}
	for _, found := range [][]*history.Operation{both, ends, begins} {
		if len(found) == 1 {
			return found[0]
		} else if len(found) > 1 {
			return nil
		}
	}
	return nil
}
