package system

import (
	"context"
	"slices"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/etcd"
)

// referenceEtcd is the reference node with etcd's client in place of its own.
type referenceEtcd struct{ referenceCluster }

// referenceCluster is all that Reference can do, except run in a simulation.
type referenceCluster interface {
	harness.System
	harness.Membership
	harness.Metered
	harness.Resilient
	harness.Restorable
	harness.Snapshotter
	harness.Versioned
	Traits() harness.Traits
	Abilities() []string
}

// Name returns "node-etcd".
func (referenceEtcd) Name() string { return "node-etcd" }

// Doc returns a description for `rift list`.
func (referenceEtcd) Doc() string { return "Rift's reference node, through etcd's v3 API" }

// Functions returns what etcd's client can do.
func (referenceEtcd) Functions() []string { return etcd.Driver{}.Functions() }

// Open returns a client. Its first call opens the connection.
func (referenceEtcd) Open(ctx context.Context, n harness.Node, t history.Test) (harness.Client, error) {
	return etcd.Driver{Port: referenceHTTP}.Open(ctx, n, t)
}

// Options returns the options in Traits, for callers that look for a harness.Optioned.
func (s referenceEtcd) Options() []history.Option { return s.Traits().Options }

// Traits returns the node's traits, with the options of etcd's client in place of its own client's.
func (s referenceEtcd) Traits() harness.Traits {
	t := s.referenceCluster.Traits()
	ofNode := slices.DeleteFunc(t.Options, func(o history.Option) bool {
		return slices.Contains([]string{"consistency", "transactions", "locks", "sessions", "auth", "tls"}, o.Name)
	})
	ofClient := slices.DeleteFunc(Etcd{}.Options(), func(o history.Option) bool { return o.Name != "consistency" })
	t.Options = append(ofClient, ofNode...)
	return t
}

// etcdBugs are the planted bugs that are known to show through etcd's API.
var etcdBugs = []string{"stale-read", "lost-ack", "watch-gap", "watch-hides-delete", "sticky-lease", "early-expiry", "no-fsync"}

// Bugs returns the planted bugs that etcd's client finds.
func (s referenceEtcd) Bugs() (bugs []harness.Bug) {
	for _, b := range s.referenceCluster.Bugs() {
		if b.Name == "early-expiry" {
			// A lock is released at once, so it is rarely held at the moment when its lease ends.
			b.Workload, b.Checker, b.Options = "election", "election", nil
		}
		if slices.Contains(etcdBugs, b.Name) {
			bugs = append(bugs, b)
		}
	}
	return bugs
}
