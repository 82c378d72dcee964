package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/internal/objectstore/control"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/members"
	"rift/nemesis/internal/objects"
	"rift/nemesis/internal/processes"
)

// ObjectSweep is the name of the [Choice] that makes each kind of request to the S3 service fail in
// each way. Unless its target is [WithoutKills], it also kills nodes, so that they must recover
// from what they have stored.
const ObjectSweep = "s3-sweep"

// BeforeCrashes is the target with which that sweep fails one write at a time, and kills all nodes
// after each.
const BeforeCrashes = "crashes"

var objectSweep = Kind{Name: ObjectSweep, Targets: []string{One}, Named: []string{WithoutKills, BeforeCrashes}, Fits: objects.Error.Fits}

// ObjectKinds lists the kinds of fault that need the S3 service.
var ObjectKinds = asBases([]Kind{objects.Error})

// NeedsTaps reports whether a fault waits for a request that only the network shows. The S3 service
// catches its own.
func NeedsTaps(p history.PlannedFault) bool {
	return p.Trigger.AtRequest() && ClassOf(p.Kind) != faultclass.Objects
}

// drawObjectSweep generates the faults of ObjectSweep, if it is among the choices. It returns them,
// and the other choices. Single failures come first, since a store may refuse all work for a while
// once it has given up on a request.
func drawObjectSweep(seed int64, length time.Duration, choices []Choice) (plan []history.PlannedFault, others []Choice) {
	at := slices.IndexFunc(choices, func(c Choice) bool { return c.Kind.Name == ObjectSweep })
	if at < 0 {
		return nil, choices
	}
	r := history.Rand(seed, "nemesis/"+ObjectSweep)
	if others = slices.Delete(slices.Clone(choices), at, at+1); slices.Contains(choices[at].Targets, BeforeCrashes) {
		return drawObjectCrashes(r, length), others
	}
	var free []time.Duration // from when each lane is
	add := func(f history.PlannedFault, at, lasts time.Duration) {
		lane := slices.IndexFunc(free, func(from time.Duration) bool { return from <= at })
		if lane < 0 {
			lane, free = len(free), append(free, 0)
		}
		f.Lane, f.Seed, free[lane] = fmt.Sprint("s3-", lane+1), int64(r.Uint64()>>12), at+lasts+objects.Wait
		f.At, f.For = history.Duration(at.Truncate(time.Millisecond)), history.Duration(max(time.Millisecond, lasts.Truncate(time.Millisecond)))
		plan = append(plan, f)
	}
	fail := func(f control.Failure, at, lasts time.Duration) {
		trigger := &history.Trigger{On: history.OnRequest, Within: history.Duration(objects.Wait)}
		add(history.PlannedFault{Kind: objects.Error.Name, Target: One, Args: objects.Arguments(f), Trigger: trigger}, at, lasts)
	}
	// Many stores list their objects only when they start.
	restart := func(target string, at, down time.Duration) {
		add(history.PlannedFault{Kind: processes.Kill.Name, Target: target}, at, down)
		short := plan[len(plan)-1]
		short.Kind, short.Target, short.For = objects.Error.Name, One, history.Duration(time.Millisecond)
		short.Args = objects.Arguments(control.Failure{Mode: control.Short})
		short.Trigger = &history.Trigger{On: history.OnRequest, Then: true, Within: history.Duration(down + objects.Wait)}
		plan = append(plan, short)
	}
	// The backoff of the usual SDKs takes a few seconds for a retry, and longer for all.
	const longestRound, retryTime, giveUpTime = time.Minute, 3 * time.Second, 15 * time.Second
	// A lost response and an error after the write show a bug only by chance.
	single := []control.Mode{control.Lost, control.After, control.Before, control.After, control.Lost, control.Conflict, control.Late}
	persistent := []control.Mode{control.Before, control.Before, control.After, control.Before, control.Conflict, control.Lost}
	round := length / (1 + length/longestRound)
	for start := time.Duration(0); round > 0 && start+round <= length; start += round {
		percent := func(n time.Duration) time.Duration { return start + round*n/100 }
		gap, now := fault.LogUniform(r, 200*time.Millisecond, 600*time.Millisecond), percent(2)
		for i := r.IntN(len(single)); now < percent(40); i, now = i+1, now+fault.Between(r, gap/2, 3*gap/2) {
			fail(control.Failure{Mode: single[i%len(single)]}, now, min(round/4, fault.Between(r, retryTime/2, retryTime)))
		}
		for i := 0; now < percent(72); i, now = i+1, now+fault.Between(r, gap, 3*gap) {
			fail(control.Failure{Mode: persistent[i%len(persistent)], Times: control.Persistent}, now, min(giveUpTime, percent(92)-now))
		}
		if slices.Contains(choices[at].Targets, WithoutKills) {
			continue
		}
		down := min(300*time.Millisecond, round/50)
		for _, kill := range []time.Duration{fault.Between(r, percent(15), percent(35)), fault.Between(r, percent(50), percent(68))} {
			restart(One, kill, down)
		}
		restart(All, percent(94), down)
	}
	// Few requests can have these failures, so one is waiting most of the time.
	for at := length / 50; at < length*9/10; at += 2 * objects.Wait {
		fail(control.Failure{Mode: control.Embedded}, at, 0)
		fail(control.Failure{Mode: control.Short}, at, 0)
	}
	return plan, others
}

// drawObjectCrashes generates the faults for [BeforeCrashes]. How long each takes depends on the
// store, so the last ones may not run.
func drawObjectCrashes(r *rand.Rand, length time.Duration) (plan []history.PlannedFault) {
	const period, lateness, wait, down = 4 * time.Second, 3 * time.Second, 8 * time.Second, 300 * time.Millisecond
	for i, at := r.IntN(len(control.BeforeCrashes)), min(time.Second, length/10); len(plan) == 0 || at+period < length; i, at = i+1, at+period {
		failure := history.PlannedFault{
			Kind: objects.Error.Name, Target: One, Args: objects.Arguments(control.BeforeCrashes[i%len(control.BeforeCrashes)]),
			For: history.Duration(lateness), Trigger: &history.Trigger{On: history.OnRequest, Within: history.Duration(wait)},
		}
		atOnce := &history.Trigger{On: history.OnFault, Match: failure.Kind, Then: true, SinceHeal: true, Within: noWait, Anyway: true}
		for _, f := range []history.PlannedFault{failure, {Kind: processes.Kill.Name, Target: All, For: history.Duration(down), Trigger: atOnce}} {
			f.Lane, f.Seed, f.At = "s3", int64(r.Uint64()>>12), history.Duration(at.Truncate(time.Millisecond))
			plan = append(plan, f)
		}
	}
	return plan
}

func (t *triggered) awaitObject(ctx context.Context, f *objects.Fault, nodes []string) (*occasion, error) {
	e, caught, err := f.Await(ctx, t.Cluster, nodes)
	if !caught {
		return nil, err
	}
	e.Time = t.Record.Now()
	return &occasion{Event: e}, nil
}

// Storage reports where the nodes of a cluster with dependencies have kept their data.
func (r *Runner) Storage(ctx context.Context) (s history.Storage) {
	nodes, empty := r.Cluster.Nodes(), 0
	for _, node := range nodes {
		h, up := r.Cluster.Host(node)
		if !up {
			continue
		}
		if entries, err := members.CountData(ctx, r.Cluster, h); entries > 0 || disks.WritesElsewhere(ctx, r.Cluster, h) {
			s.HasFiles = true
		} else if err == nil {
			empty++
		}
	}
	s.Stateless = empty == len(nodes)
	if service, ok := objects.Service(r.Cluster); ok {
		report, err := service.Report(ctx)
		s.Requests, s.Unsupported, s.ServiceLost = report.Tried, report.Unsupported, err != nil
	}
	return s
}
