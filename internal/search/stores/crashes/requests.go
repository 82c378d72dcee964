package crashes

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/custom"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/crashstate"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// An application's mistakes lie between its requests, and not in its database's file calls. So its
// points are the requests that its services send to each other, and their responses.

// The load of such a setup. Each operation passes through several services.
const requestClients, requestRate = 4, 20

// The kinds of fault at a request, besides a kill of the caller.
const (
	lose  = "close-connections"
	delay = "hold-traffic"
	pause = "pause"
)

// RequestSetups returns the setups that try each fault at each request of a simulated application.
// It returns none for other systems, or if the soak's options o name faults other than the sweep.
func RequestSetups(o runspec.Options, allowed []string) ([]Setup, error) {
	system, err := runspec.FindSystem(o.System, o.Program)
	if err != nil || o.Engine != history.Native {
		return nil, err
	}
	if len(slices.Compact(harness.RolesOf(system, history.Test{Nodes: o.Nodes}))) < 2 || len(o.Nemesis) > 0 && !slices.Contains(o.Nemesis, nemesis.MessageSweep) {
		return nil, nil
	}
	var all []Setup
	for _, workload := range requestWorkloads(allowed) {
		s, err := requestSetup(o.WithWorkload(workload), system)
		if err != nil {
			return nil, err
		}
		if slices.Contains(s.kinds, lose) {
			all = append(all, s)
		}
	}
	return all, nil
}

// requestSetup returns the setup for the requests that the workload of some options causes.
func requestSetup(o runspec.Options, system harness.System) (Setup, error) {
	if !o.Fixed.Clients {
		o.Concurrency = strconv.Itoa(requestClients)
	}
	if o = o.WithLoad(system, runspec.Traffic{}); !o.Fixed.Rate && !runspec.SetsLoad(system) {
		o.Rate = requestRate
	}
	o.Nemesis, o.Swarm, o.Liveness = nil, true, 0
	swarm, err := runspec.New(o)
	if o.Swarm = false; err != nil {
		return Setup{}, err
	}
	s := Setup{Name: "requests between services", options: o, requests: true, quiet: usualQuiet, ownNodes: runspec.BuiltNodes(swarm)}
	s.kinds = slices.DeleteFunc([]string{lose, delay, pause, kill}, func(kind string) bool { return !slices.Contains(swarm.Test.Nemesis, kind) })
	if o.Workload != history.OwnWorkload {
		s.Name += " under " + o.Workload
	}
	return s, nil
}

// requestWorkloads returns as many of the allowed workloads as it takes to use all their client
// functions. It prefers those that notice a request that is applied twice, or not at all. Test
// templates send too few requests.
func requestWorkloads(allowed []string) (names []string) {
	var used []string
	for _, name := range append(runspec.Testing(allowed, history.WritesSurvive, history.Lists, history.Sets, history.Queues), allowed...) {
		w, _ := runspec.FindWorkload(name) // it is that of a soak
		if more := lists.AddOnce(used, w.Needs...); len(more) > len(used) && name != history.TemplatesWorkload {
			names, used = append(names, name), more
		}
	}
	return names
}

// requestRecording returns the options of the run that looks for requests. Its fault makes Rift
// watch them.
func (s Setup) requestRecording() runspec.Options {
	f := s.atRequest(&crashstate.Point{CrashPoint: history.CrashPoint{When: history.OnRequest}}, crashstate.Fault{Kind: lose})
	f.At = history.Duration(s.quiet)
	return s.with([]history.PlannedFault{f}, s.quiet+branchTime)
}

// atRequest returns a fault that waits for the request or the response of a point.
func (s Setup) atRequest(p *crashstate.Point, state crashstate.Fault) history.PlannedFault {
	const brief, timeouts = 100 * time.Millisecond, 3
	f := history.PlannedFault{Lane: crashLane, Kind: state.Kind, Target: nemesis.One, For: history.Duration(brief)}
	f.Trigger = &history.Trigger{On: p.When, Match: p.Path, Optional: true, Within: history.Duration(s.quiet)}
	if state.Kind == lose || state.Kind == delay {
		f.Args = map[string]string{"mode": "message"}
	}
	if state.Kind == delay || state.Kind == pause { // clients give up, and try again
		f.For = history.Duration(timeouts * s.options.OpTimeout)
	}
	return f
}

// noteRequests records the run that looked for requests. It is repeated once if it could not run.
func (s Setup) noteRequests(record *crashstate.Setup, r Result) {
	if len(r.Run.Requests) == 0 {
		problem := "its services sent each other no requests that Rift can read"
		if r.Verdict == checker.Unknown {
			problem = fmt.Sprintf("run %d had no verdict: %s", r.Number, r.Reason)
		}
		record.Recorded, record.Problem = record.Problem != "", problem
		return
	}
	record.Recorded, record.Problem = true, ""
	s.notePace(record, r.Run)
	s.discoverRequests(record, r.Run)
}

// discoverRequests adds the requests that the recording has seen. Those of the user's own services
// come first, and among them those that write.
func (s Setup) discoverRequests(record *crashstate.Setup, run *history.Run) {
	rank := func(r history.RequestCount) (n int) {
		if !slices.ContainsFunc(r.Callers, func(node string) bool { return slices.Contains(s.ownNodes, node) }) {
			n += 2
		}
		if r.Reads {
			n++
		}
		return n
	}
	for _, r := range slices.SortedStableFunc(slices.Values(run.Requests), func(a, b history.RequestCount) int { return cmp.Compare(rank(a), rank(b)) }) {
		if r.OnlyAtStart || strings.Contains(r.Name, custom.ReadyKey) { // no operation causes it
			continue
		}
		for _, when := range []string{history.OnRequest, history.OnResponse} {
			p := crashstate.Point{CrashPoint: history.CrashPoint{When: when, Path: r.Name, Stage: history.StageServing}, At: 1}
			for _, kind := range s.kinds {
				p.States = append(p.States, crashstate.State{Fault: crashstate.Fault{Kind: kind, Target: nemesis.One}, Nth: 1})
			}
			if len(record.Points) < maxPoints {
				record.Points = append(record.Points, p)
			}
		}
	}
}

// requestRank tries each kind of fault at all requests before the next kind.
func (s Setup) requestRank(state *crashstate.State) int {
	if state.Early {
		return lastRank
	}
	return min(firstRank+slices.Index(s.kinds, state.Kind), lastRank)
}
