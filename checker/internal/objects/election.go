package objects

import (
	"context"
	"fmt"
	"slices"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Election checks leader elections, one per key, in O(n) time:
//
//   - "campaign" succeeds when its process becomes leader. It returns the term, a positive integer.
//   - "resign" ends its process's term. Nothing else does.
//   - "leader" returns the current term, or null if there is no leader.
//
// A candidate that gives up may have won without learning of it, so "leader" may return a term that
// no campaign returned.
type Election struct{}

// The anomalies of elections.
const (
	twoLeaders  = "two-leaders"
	wrongLeader = "wrong-leader"
	oldTerm     = "old-term"
)

var electionGuarantees = []breach.Guarantee{
	{Kind: twoLeaders, Breaks: breach.Results, Rule: "An election has one leader at a time."},
	{Kind: wrongLeader, Breaks: breach.Results, Rule: "While a process is the leader, every client sees its term."},
	{Kind: oldTerm, Breaks: breach.Results, Rule: "Terms increase, and a term that has ended never returns."},
}

// sighting is an operation that observed a term. The zero value is none.
type sighting struct {
	timeline.Span
	term int
}

// electionState is what is certain about one election at one point of the history.
type electionState struct {
	leader sighting // the campaign of a process that has not begun to resign
	newest sighting // the highest term returned
	ended  sighting // the resignation of the highest term
}

// candidate is a process in an election.
type candidate struct {
	key     string
	process int
}

// elections processes a history event by event.
type elections struct {
	timeline.View
	b                    *breach.List
	states               map[string]electionState // by key
	won                  map[candidate]sighting
	handovers, confirmed int
}

// Check implements Checker.
func (Election) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "election", Method: "compares each response with the terms that had definitely begun or ended"}
	e := elections{
		View: timeline.View{Events: h}, b: breach.New(electionGuarantees...),
		states: make(map[string]electionState), won: make(map[candidate]sighting),
	}
	all, err := e.Spans()
	if err == nil {
		err = e.walk(all)
	}
	if err != nil {
		return breach.Unreadable(r, err)
	}
	r.Counts = map[string]int{verdict.CountOperations: len(all), verdict.CountKeys: len(e.states), "handovers": e.handovers, "confirmed": e.confirmed}
	switch {
	case e.b.Settle(&r):
	case e.handovers == 0 || e.confirmed == 0:
		r.Summary = "Leadership never changed hands, or no read observed a leader, so too little was tested."
	default:
		breach.Pass(&r, "No election had two leaders at once in %s, and %s confirmed the known leader.",
			words.Count(e.handovers, "handover"), words.Count(e.confirmed, "read"))
	}
	return r
}

// walk checks each successful operation against the states at its invocation and completion.
func (e *elections) walk(all []timeline.Span) error {
	type call struct {
		timeline.Span
		before electionState
	}
	open := make(map[int]call) // by process
	for i := range e.Events {
		event := &e.Events[i]
		var err error
		switch c := open[event.Process]; {
		case event.Nemesis():
		case event.Type == history.Invoke:
			open[event.Process] = call{all[0], e.states[event.Key]}
			err, all = e.invoke(e.Operation(all[0])), all[1:]
		case event.Type == history.OK:
			err = e.complete(c.Span, c.before)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// invoke records that a leader that begins to resign may no longer lead.
func (e *elections) invoke(o history.Operation) error {
	if functions := []string{"campaign", "resign", "leader"}; !slices.Contains(functions, o.F) {
		return decode.BadValue(o, decode.UnknownFunction(o.F, functions...))
	}
	now := e.states[o.Key]
	if o.F == "resign" && o.Type != history.Fail && now.leader == e.won[candidate{o.Key, o.Process}] {
		now.leader = sighting{}
	}
	e.states[o.Key] = now
	return nil
}

// complete checks a successful operation, and records what it observed.
func (e *elections) complete(s timeline.Span, before electionState) error {
	o := e.Operation(s)
	now, who := e.states[o.Key], candidate{o.Key, o.Process}
	if o.F == "resign" {
		if term := e.won[who].term; term > now.ended.term {
			now.ended = sighting{s, term}
		}
		e.states[o.Key] = now
		return nil
	}
	term, err := decode.Whole(o.Output, 0)
	if err != nil || term < 0 || term == 0 && o.F == "campaign" {
		return decode.BadValue(o, fmt.Errorf("invalid term %s: must be a positive integer", decode.Text(o.Output)))
	}
	seen := sighting{s, term}
	if o.F == "campaign" {
		e.checkCampaign(seen, before, now)
		now.leader, e.won[who] = seen, seen
	} else {
		e.checkAnswer(seen, before, now)
	}
	if term > now.newest.term {
		now.newest = seen
	}
	e.states[o.Key] = now
	return nil
}

func (e *elections) checkCampaign(seen sighting, before, now electionState) {
	switch {
	case now.leader.term > 0:
		e.report(twoLeaders, seen, now.leader, stillLed)
	case seen.term <= before.newest.term:
		e.report(oldTerm, seen, before.newest, wasTold)
	case seen.term <= now.ended.term:
		e.report(oldTerm, seen, now.ended, hadResigned)
	case now.ended.term > 0:
		e.handovers++
	}
}

func (e *elections) checkAnswer(seen sighting, before, now electionState) {
	certain := now.leader.term > 0 && now.leader == before.leader
	switch {
	case certain && seen.term != now.leader.term:
		e.report(wrongLeader, seen, now.leader, stillLed)
	case seen.term == 0:
	case seen.term < before.newest.term:
		e.report(oldTerm, seen, before.newest, wasTold)
	case seen.term <= before.ended.term:
		e.report(oldTerm, seen, before.ended, hadResigned)
	case certain:
		e.confirmed++
	}
}

// Formats that describe an earlier operation, with its term and time.
const (
	stillLed    = "had won term %d %s and had not resigned"
	wasTold     = "had already seen term %d %s"
	hadResigned = "had resigned from term %d %s"
)

// report adds a response that contradicts an earlier operation.
func (e *elections) report(kind string, seen, earlier sighting, showed string) {
	one, two := e.Operation(earlier.Span), e.Operation(seen.Span)
	said := fmt.Sprintf("reported the leader of term %d", seen.term)
	switch {
	case two.F == "campaign":
		said = fmt.Sprintf("elected process %d for term %d", two.Process, seen.term)
	case seen.term == 0:
		said = "reported no leader"
	}
	e.b.Add(kind, []history.Operation{one, two}, "%s %s in %s %s, although process %d %s.",
		words.Who(two), said, named("election", two.Key), words.At(two.Completed), one.Process, fmt.Sprintf(showed, earlier.term, words.At(one.Completed)))
}
