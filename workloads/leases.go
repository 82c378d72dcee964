package workloads

import (
	"math/rand/v2"
	"time"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/history/keyspace"
)

// The shape of the leases workload. Leases are granted by time, not by count, so that they expire
// at any rate of operations.
const (
	grantInterval = 250 * time.Millisecond
	shortLease    = 2 * time.Second // etcd grants none that is shorter
	longLease     = 3 * time.Second
	youngLeases   = int64(shortLease/grantInterval) - 2 // so many of the latest leases are alive
	renewedLeases = 3 * youngLeases                     // every second one of these is renewed
)

// leases is the changes workload with half of the puts attached to leases, so that plain puts and
// other leases take over their keys. At the end it waits until all leases must have expired.
var leases = Workload{
	Name:  "leases",
	Doc:   "grants, renews and revokes leases, mixed with plain writes to the same keys; a key ends exactly with its lease",
	Needs: []string{"change", "scan", "grant"}, Optional: []string{"renew", "revoke", "open-watch", "read-watches", "compact", "flood"},
	Options: mixOptions, Switches: mixSwitches,
	OtherWrites: []string{"change", "grant", "renew", "revoke"},
	Feature:     history.Leases,
	Tests:       []history.Guarantee{history.OtherResults},
	Main: func(p Params) gen.Generator {
		m := mixOf(p)
		// Enough keys must be left alone until their leases end.
		m.fresh, m.deletes = max(m.fresh, 30), m.deletes/3
		_, concentrated := compactions.in(p)
		return withWatchers(p, m, lessor{writer: writer{mix: m}, early: concentrated, renews: p.has("renew"), revokes: p.has("revoke")})
	},
	Final: func(Params, []string, int) gen.Generator {
		const settled = longLease + ttlBound
		scan := opOf("scan", keyspace.Scan{Range: allKeys, Settled: history.Duration(settled)})
		return gen.After(settled, gen.EachNode(gen.UntilOK(finalAttempts, scan)))
	},
	Checkers: only("changes", checker.Changes{LeaseBound: ttlBound}),
}

// A lessor adds operations on leases to those of a writer.
type lessor struct {
	writer          writer
	renews, revokes bool
	early           bool // it also revokes a lease at once, since a short run may be down for the others
	i               int
	latest          int64         // the number of the latest lease
	due             time.Duration // when to grant the next
	revoking        bool          // the next operation revokes a lease
}

// Next implements gen.Generator.
func (l lessor) Next(c gen.Context) (gen.Step, gen.Generator) {
	var op gen.Op
	r := randomAt(^l.writer.seed, l.i)
	l.i++
	switch {
	case c.Time >= l.due:
		l.latest, l.due = l.latest+1, c.Time+grantInterval
		l.revoking = l.revokes && (l.latest > youngLeases && r.IntN(3) == 0 || l.early && l.latest == 2)
		op = opOf("grant", keyspace.Grant{Lease: l.latest, TTL: history.Duration(oneOf(r, shortLease, longLease))})
	case l.revoking:
		op, l.revoking = opOf("revoke", l.young(r)), false
	case l.renews && r.IntN(6) == 0:
		op = opOf("renew", l.renewed(r))
	default:
		w := l.writer
		w.lease = func(r *rand.Rand) int64 { return oneOf(r, 0, 0, 0, l.young(r), l.young(r), l.renewed(r)) }
		step, next := w.Next(c)
		l.writer = next.(writer)
		return step, l
	}
	return gen.Step{Status: gen.Ready, Op: op}, l
}

// young returns one of the latest leases.
func (l lessor) young(r *rand.Rand) int64 { return l.latest - r.Int64N(min(l.latest, youngLeases)) }

// renewed returns one of the leases that are being kept alive, which have odd numbers.
func (l lessor) renewed(r *rand.Rand) int64 {
	return (l.latest - 1 - r.Int64N(min(l.latest, renewedLeases))) | 1
}
