package fault

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"rift/harness/history"
	"rift/harness/sim/internal/link"
	"rift/nemesis"
)

// linkFault disturbs the links between nodes.
type linkFault struct {
	Base
	want     link.Disturbance
	links    Disturbed // nil before the injection
	evidence history.Evidence
}

// onLinks returns a constructor of faults whose arguments describe a disturbance.
func onLinks(describe func(args map[string]string) link.Disturbance) func(Base) nemesis.Fault {
	return func(b Base) nemesis.Fault { return &linkFault{Base: b, want: describe(b.Planned.Args)} }
}

func (f *linkFault) Inject(ctx context.Context, c nemesis.Cluster, r *rand.Rand) (history.Evidence, error) {
	p := f.Planned
	nodes, links, what, err := nemesis.AimLinks(ctx, c, p, r)
	if err != nil || len(links) == 0 {
		return nemesis.Skip("no link matches target " + p.Target), err
	}
	f.links = f.Cluster.Disturb(links, f.want)
	e := history.Evidence{Nodes: nodes, Links: links, Summary: p.Kind + " " + p.Target + " " + what}
	e.Proven = f.Observe(ctx, func() bool { _, affected := f.links.Counts(); return affected > 0 })
	if !e.Proven && f.want.Probe(r) {
		e.Proven, e.Summary = true, e.Summary+"; confirmed by probes, since it has not affected the nodes' own traffic"
	}
	f.evidence = e
	return e, nil
}

func (f *linkFault) Heal(context.Context, nemesis.Cluster) (history.Evidence, error) {
	if f.links == nil {
		return nemesis.Skip("no link was disturbed"), nil
	}
	seen, affected := f.links.Counts()
	f.links.Restore()
	e := f.evidence
	e.Proven, e.Measures = true, map[string]float64{"segments": float64(seen), "disturbed": float64(affected)}
	e.Summary = fmt.Sprintf("restored the links; %d of %d segments were affected", affected, seen)
	return e, nil
}

func cutOff(map[string]string) link.Disturbance { return link.Disturbance{Loss: 1} }

// doubled simulates duplicate packets. TCP drops duplicates, so their only effect is that they use
// bandwidth.
func doubled(args map[string]string) link.Disturbance {
	return link.Disturbance{Share: Number(args["share"]), Hold: copyTime}
}

// copyTime is how long a duplicate delays the next segment.
const copyTime = 10 * time.Microsecond

// corrupted simulates corrupt packets. Normally their checksums are wrong, so they are lost. If the
// fault corrects the checksums, the program receives the corrupt data.
func corrupted(args map[string]string) link.Disturbance {
	if args["checksum"] == "mended" {
		return link.Disturbance{Corrupt: Number(args["share"])}
	}
	return lossy(args)
}

func lossy(args map[string]string) link.Disturbance {
	return link.Disturbance{Loss: Number(args["share"])}
}

func delayed(args map[string]string) link.Disturbance {
	return link.Disturbance{Delay: Duration(args["delay"]), Jitter: Duration(args["jitter"])}
}

func reordered(args map[string]string) link.Disturbance {
	return link.Disturbance{Share: Number(args["share"]), Hold: Duration(args["hold"])}
}

func limited(args map[string]string) link.Disturbance {
	return link.Disturbance{Rate: Number(args["mbit"]) * 1e6 / 8}
}
