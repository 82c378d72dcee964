package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/wire"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/network"
	"rift/nemesis/internal/processes"
)

// MessageSweep is the name of the [Choice] that injects faults at the requests between nodes. It is
// not a kind of fault: it stands for lost and delayed requests and responses, and for kills and
// pauses of the caller at either.
const MessageSweep = "message-sweep"

// WithoutKills is the target of a MessageSweep that pauses callers, but does not kill them.
const WithoutKills = "no-kills"

var messageSweep = Kind{
	Name: MessageSweep, Targets: []string{One}, Named: []string{WithoutKills},
	Fits: func(s Setting) error {
		if s.Test.OnWasm() {
			return errors.New("it needs real nodes or unmodified programs")
		}
		return fault.NeedsLinks("it acts on the requests between nodes")(s)
	},
}

// RequestTapper is a cluster that watches the requests between its nodes itself, since its network
// is simulated.
type RequestTapper = network.Tapper

// requestWait is how long a fault of a sweep waits for a request.
const requestWait = 1500 * time.Millisecond

// drawMessageSweep generates the faults of MessageSweep, if it is among the choices. It returns
// them, and the other choices.
func drawMessageSweep(seed int64, length time.Duration, choices []Choice) (plan []history.PlannedFault, others []Choice) {
	others = slices.DeleteFunc(slices.Clone(choices), func(c Choice) bool { return c.Kind.Name == MessageSweep })
	if len(others) == len(choices) {
		return nil, choices
	}
	r := history.Rand(seed, "nemesis/message-sweep")
	first, last := min(500*time.Millisecond, length/8), length-length/8
	// Timeouts and leases are unknown, so delays have every order of magnitude that fits.
	long := fault.Span{Min: min(100*time.Millisecond, length/4), Max: length / 2}
	short := fault.Span{Min: 100 * time.Millisecond, Max: 500 * time.Millisecond}
	lane := func(name string, lasts fault.Span, kinds ...string) {
		gap := fault.LogUniform(r, 100*time.Millisecond, time.Second)
		for at := first + fault.Between(r, 0, min(gap, length/8)); at < last; {
			f := history.PlannedFault{Lane: name, Kind: kinds[r.IntN(len(kinds))], Target: One, At: history.Duration(at), Seed: int64(r.Uint64() >> 12)}
			f.Trigger = &history.Trigger{On: requestEvents[r.IntN(len(requestEvents))], Within: history.Duration(requestWait)}
			if !exclusive(f) {
				f.Args = map[string]string{"mode": "message"}
			}
			if f.For = history.Duration(fault.LogUniform(r, lasts.Min, lasts.Max)); f.Kind == processes.Kill.Name {
				f.For = short.Draw(r)
			}
			plan, at = append(plan, f), at+time.Duration(f.For)+fault.Between(r, gap/2, 3*gap/2)
		}
	}
	lane("messages-lost", short, network.Close.Name)
	for i := range 2 + r.IntN(4) {
		lane(fmt.Sprint("messages-late-", i+1), long, network.Hold.Name)
	}
	// Half of the seeds leave the callers running, so that faults find more requests in flight.
	if r.IntN(2) == 0 {
		s := choices[slices.IndexFunc(choices, func(c Choice) bool { return c.Kind.Name == MessageSweep })]
		lane("messages-caller", long, callerKinds(s.Targets)...)
	}
	return plan, others
}

// requestEvents lists the events at which a sweep injects its faults.
var requestEvents = [...]string{history.OnRequest, history.OnResponse}

// callerKinds returns the kinds of fault with which a sweep hits the callers.
func callerKinds(targets []string) []string {
	if slices.Contains(targets, WithoutKills) {
		return []string{processes.Pause.Name}
	}
	return []string{processes.Pause.Name, processes.Kill.Name}
}

// SweepExtent returns the combinations of a request and a fault that a [MessageSweep] can try, each
// with whether it has. A fault may hit the request or its response. There are none unless the sweep
// is among the choices, which are values of --nemesis.
func SweepExtent(choices []string, seen []history.RequestCount) map[string]bool {
	tried := make(map[string]bool)
	for _, choice := range choices {
		name, targets, _ := strings.Cut(choice, ":")
		if name != MessageSweep {
			continue
		}
		kinds := append([]string{network.Close.Name, network.Hold.Name}, callerKinds(strings.Split(targets, "+"))...)
		for _, request := range seen {
			for _, kind := range kinds {
				for _, on := range requestEvents {
					try := history.RequestTry(on, kind)
					tried[try+" "+request.Name] = request.Tried[try] > 0
				}
			}
		}
	}
	return tried
}

// requests is what a runner knows of the requests between nodes.
type requests struct {
	taps network.Taps

	mu    sync.Mutex
	tried map[string]map[string]int // by name, and then as in history.RequestCount
	early map[string]int            // how many of each were sent before the first plan began
}

// begin must be called when a plan begins.
func (q *requests) begin() {
	all := q.taps.Requests()
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.early != nil {
		return
	}
	q.early = make(map[string]int)
	for _, r := range all {
		q.early[r.Name] = r.Count
	}
}

// Watch begins to learn the requests between nodes, if a plan waits for any. It may be called
// again. The caller must call Unwatch.
func (r *Runner) Watch(plan []history.PlannedFault) {
	if slices.ContainsFunc(plan, NeedsTaps) {
		_ = r.requests.taps.Set(r.Cluster) // the faults try again, and report the error
	}
}

// Unwatch ends what Watch has begun. It returns the requests that were seen, and the faults that
// were tried at them.
func (r *Runner) Unwatch() []history.RequestCount {
	callers := r.requests.taps.Callers()
	r.requests.taps.Close()
	all := r.requests.list()
	for _, node := range slices.Sorted(maps.Keys(callers)) {
		for i := range all {
			if slices.Contains(callers[node], all[i].Name) {
				all[i].Callers = append(all[i].Callers, node)
			}
		}
	}
	return all
}

func (q *requests) list() []history.RequestCount {
	all := q.taps.Requests()
	q.mu.Lock()
	defer q.mu.Unlock()
	for i := range all {
		all[i].Tried = maps.Clone(q.tried[all[i].Name])
		all[i].OnlyAtStart = all[i].Count == q.early[all[i].Name]
	}
	return all
}

// tryOf returns the key of a fault in history.RequestCount.Tried.
func tryOf(p history.PlannedFault) string { return history.RequestTry(p.Trigger.On, p.Kind) }

func (q *requests) try(name string, p history.PlannedFault) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.tried == nil {
		q.tried = make(map[string]map[string]int)
	}
	if q.tried[name] == nil {
		q.tried[name] = make(map[string]int)
	}
	q.tried[name][tryOf(p)]++
}

// skips returns for how long a fault lets each known request of some nodes pass. It orders them at
// random, with writes and those that it has seldom hit first, and takes the first that occurs in
// its turn. It takes a new request at once, since that may belong to a rare retry or repair.
func (q *requests) skips(r *rand.Rand, p history.PlannedFault, nodes []string) map[string]time.Duration {
	const writeWeight = 4
	callers, ranks := q.taps.Callers(), make(map[string]float64)
	all := slices.DeleteFunc(q.list(), func(request history.RequestCount) bool {
		return !slices.ContainsFunc(nodes, func(node string) bool { return slices.Contains(callers[node], request.Name) })
	})
	for _, request := range all {
		weight := math.Pow(float64(1+request.Tried[tryOf(p)]), -2)
		if !request.Reads {
			weight *= writeWeight
		}
		ranks[request.Name] = r.ExpFloat64() / weight
	}
	slices.SortStableFunc(all, func(a, b history.RequestCount) int { return cmp.Compare(ranks[a.Name], ranks[b.Name]) })
	skips, wait := make(map[string]time.Duration), cmp.Or(time.Duration(p.Trigger.Within), requestWait)
	for i, request := range all {
		skips[request.Name] = wait * 3 / 4 * time.Duration(i) / time.Duration(i+2)
	}
	return skips
}

// focus returns those of some nodes whose requests a fault may pick. Two seeds in three keep to one
// service, since a service often has to be healthy to stumble over what another has left half done.
// Nodes belong to the same service if they mostly send the same requests.
func (q *requests) focus(seed int64, nodes []string) []string {
	if history.Rand(seed, "nemesis/focus").IntN(3) == 0 {
		return nodes
	}
	callers := q.taps.Callers()
	if len(callers) == 0 {
		return nodes
	}
	rank := func(node string) uint64 { return history.Rand(seed, "nemesis/focus/"+node).Uint64() }
	chosen := callers[slices.MinFunc(slices.Sorted(maps.Keys(callers)), func(a, b string) int { return cmp.Compare(rank(a), rank(b)) })]
	alike := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool {
		shared := slices.DeleteFunc(slices.Clone(callers[node]), func(name string) bool { return !slices.Contains(chosen, name) })
		return 2*len(shared) <= len(callers[node])
	})
	if len(alike) == 0 {
		return nodes
	}
	return alike
}

func (t *triggered) awaitRequest(ctx context.Context, nodes []string) (*occasion, error) {
	t.closeTraps()
	trigger := t.planned.Trigger
	f := wire.Filter{Response: trigger.On == history.OnResponse, Prefix: trigger.Match, Nth: trigger.Nth}
	if exclusive(t.planned) {
		nodes = slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return t.Cluster.Board().Protected(node) })
	}
	if trigger.Picks() {
		nodes = t.requests.focus(t.Seed, nodes)
		f.Skip = t.requests.skips(t.random, t.planned, nodes)
	}
	trap, e, err := t.requests.taps.Await(ctx, t.Cluster, nodes, f)
	if trap == nil {
		return nil, err
	}
	// The request of a node that is stopped at it has not left that node.
	if t.request = trap; exclusive(t.planned) && !f.Response {
		trap.Keep()
	}
	e.Time = t.Record.Now()
	return &occasion{Event: e, message: trap}, nil
}

// hitRequest completes a fault that has taken effect at a request or a response. The request of a
// node that was killed at it is lost, and that of a paused one waits for the heal.
func (t *triggered) hitRequest(ctx context.Context, o *occasion) {
	t.requests.try(o.Request, t.planned)
	if t.planned.Trigger.On == history.OnRequest && exclusive(t.planned) && slices.Contains(t.effects, history.EffectKill) {
		_, _ = o.message.Lose(ctx, t.Cluster) // or it arrives, as if it had just been sent
	}
}
