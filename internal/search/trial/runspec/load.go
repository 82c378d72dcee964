package runspec

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/systemfile"
)

// Traffic holds the values from which the load of a run is picked. A nil field changes nothing.
type Traffic struct {
	Clients systemfile.Values // in all, or per node as in 1n..3n
	Rate    systemfile.Values // operations per second; 0 is unlimited
	Clump   systemfile.Values // see --clump
}

// MaxSimulatedRate is the highest rate that is picked for a simulation, where each operation costs
// CPU time.
const MaxSimulatedRate = 400

// WithLoad returns the options with a random load for their seed. It keeps the fixed settings,
// and the limits of the system: its own ranges, and few clients if each is a process.
func (o Options) WithLoad(s harness.System, l Traffic) Options {
	pick := func(setting string, fixed bool, from systemfile.Values) (string, bool) {
		if from == nil || fixed {
			return "", false
		}
		return from.Pick(history.Rand(o.Seed, "load/"+setting)), true
	}
	own := variationsOf(s).Vary
	if clients, ok := pick("concurrency", o.Fixed.Clients, l.Clients); ok && own.Clients == nil && fileOf(s).Client.Command == nil {
		o.Concurrency = clients
	}
	if own.Rate != nil {
		l.Rate = own.Rate
	}
	if rate, ok := pick("rate", o.Fixed.Rate, l.Rate); ok {
		o.Rate, _ = strconv.ParseFloat(rate, 64) // it has been checked
		switch {
		case o.Engine != history.Native:
		case own.Rate == nil:
			o.Rate = o.slowed(o.Rate)
		default:
			o.Rate = cmp.Or(min(o.Rate, MaxSimulatedRate), MaxSimulatedRate)
		}
	}
	if clump, ok := pick("clump", o.Fixed.Clump, l.Clump); ok && o.Rate > 0 && !o.Fixed.Rate {
		o.Clump, _ = time.ParseDuration(clump)
		o.Clump = min(o.Clump, o.Time/minClumps)
	}
	return o
}

// WithFewRequests lowers the rate of a workload whose operations each send many requests. On the
// native engine, its run would otherwise cost minutes, and a soak would stop it.
func (o Options) WithFewRequests() Options {
	const most = 6000 // requests in a run
	if w, _ := FindWorkload(o.Workload); w.Requests > 0 && o.Engine == history.Native && !o.Fixed.Rate {
		o.Rate = min(o.Rate, math.Ceil(most/float64(w.Requests)/o.Time.Seconds()))
	}
	return o
}

// SetsLoad reports whether a system states its own rates, which [Options.WithLoad] keeps to.
func SetsLoad(s harness.System) bool { return variationsOf(s).Vary.Rate != nil }

// minClumps is the fewest periods into which a picked --clump divides a run.
const minClumps = 5

// slowed lowers a rate for a store whose long timeouts stretch its runs. Such a run then has as
// many operations as a short one, since it is longer only to wait for the store.
func (o Options) slowed(rate float64) float64 {
	return max(1, math.Round(rate*ShortTime.Seconds()/max(ShortTime, min(o.Time, o.FittingTime())).Seconds()))
}
