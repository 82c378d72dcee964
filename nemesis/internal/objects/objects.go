// Package objects has the fault that makes requests to Rift's S3 service fail.
package objects

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/objectstore/control"
	"rift/nemesis/internal/fault"
)

// The arguments of the fault.
const argMode, argStatus, argTimes, argOthers = "mode", "status", "times", "others"

// The values of argOthers.
const othersPass, othersWait = "pass", "wait"

// Error makes a request to the S3 service fail.
var Error = fault.Kind{
	Name: "s3-error",
	Doc: "Fails a node's request to the S3 service for some attempts (times): with an error before or after it is applied, a lost response, " +
		"a conflict, a write that lands at the heal, a short page of a listing, or an error inside a 200 " +
		"(mode=before, after, lost, conflict, late, short or embedded). " +
		"With others=wait, it lasts until the node gives up, and further writes of that kind wait until a second after the heal.",
	Targets:   []string{fault.One},
	Class:     faultclass.Objects,
	Simulated: true,
	Remote:    true,
	Effects:   []history.Effect{history.EffectDiskError},
	How:       "the service holds the request, and then responds as S3 may",
	Needs:     "a role with `service: s3`",
	Proof:     "the service counts the attempts that it failed, and those that it applied",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		failure := control.Common[r.IntN(len(control.Common))]
		p.Args, p.Trigger = Arguments(failure), &history.Trigger{On: history.OnRequest, Within: history.Duration(Wait)}
		return p
	},
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if p.Trigger != nil && p.Trigger.On == history.OnResponse {
			return nil, fmt.Errorf(`%s cannot wait for a response: use "on request" with %s=%s or %s`, p.Kind, argMode, control.After, control.Lost)
		}
		failure, err := parse(p)
		return &Fault{planned: p, failure: failure}, err
	},
	Fits: func(s fault.Setting) error {
		if s.Test.ObjectStore == "" {
			return errors.New("it needs a role with `service: s3` in the system file")
		}
		return nil
	},
}

// Wait is how long a generated fault waits for a request.
const Wait = 2 * time.Second

// Arguments returns those of a fault with a failure.
func Arguments(f control.Failure) map[string]string {
	args := map[string]string{argMode: string(f.Mode)}
	if f.Times > 1 {
		args[argTimes] = strconv.Itoa(f.Times)
	}
	if f.Stall {
		args[argOthers] = othersWait
	}
	return args
}

// statuses has those that a mode can respond with, beginning with its default.
var statuses = map[control.Mode][]string{control.Before: {"503", "500"}, control.After: {"500", "503"}, control.Conflict: {"409"}}

func parse(p history.PlannedFault) (f control.Failure, err error) {
	if err := fault.Check(p, []string{fault.One, fault.Leader}, []string{argMode, argStatus, argTimes, argOthers}); err != nil {
		return f, err
	}
	status := p.Args[argStatus]
	implied := lists.First(control.Modes, func(m control.Mode) bool { return status != "" && status == cmp.Or(statuses[m]...) })
	f.Mode = cmp.Or(control.Mode(p.Args[argMode]), implied, control.Before)
	switch allowed := statuses[f.Mode]; {
	case !slices.Contains(control.Modes, f.Mode):
		return f, fault.UnknownError{Field: p.Kind + " argument " + argMode, Given: string(f.Mode), Allowed: lists.Strings(control.Modes)}
	case status != "" && allowed == nil:
		return f, fmt.Errorf("invalid %s argument %s: %s=%s has no error status", p.Kind, argStatus, argMode, f.Mode)
	case status != "" && !slices.Contains(allowed, status):
		return f, fault.UnknownError{Field: p.Kind + " argument " + argStatus, Given: status, Allowed: allowed}
	}
	f.Status, _ = strconv.Atoi(cmp.Or(status, cmp.Or(statuses[f.Mode]...))) // 0 if there is none
	if f.Times, err = strconv.Atoi(cmp.Or(p.Args[argTimes], "1")); err != nil || f.Times < 1 {
		return f, fmt.Errorf("invalid %s argument %s %q: must be a number of attempts, from 1", p.Kind, argTimes, p.Args[argTimes])
	}
	others := cmp.Or(p.Args[argOthers], othersPass)
	if f.Stall = others == othersWait; !f.Stall && others != othersPass {
		return f, fault.UnknownError{Field: p.Kind + " argument " + argOthers, Given: others, Allowed: []string{othersPass, othersWait}}
	} else if f.Stall && f.Mode == control.Short {
		return f, fmt.Errorf("invalid %s argument %s: %s=%s affects no write", p.Kind, argOthers, argMode, f.Mode)
	}
	return f, nil
}

// Service returns the client that controls a cluster's S3 service, and false if it has none.
func Service(c fault.Cluster) (control.Client, bool) {
	own, ok := c.(interface{ ObjectStore() netip.Addr })
	if !ok {
		return control.Client{}, false
	}
	return control.Client{Address: netip.AddrPortFrom(own.ObjectStore(), control.Port)}, own.ObjectStore().IsValid()
}
