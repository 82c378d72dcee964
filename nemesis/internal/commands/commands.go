// Package commands implements the faults that a system file defines. Commands on the nodes inject
// them, heal them, and prove that they are active. Admin operations are planned and recorded like
// faults, and are here too. Start with Own.
package commands

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
)

// Own is a fault that a system file defines.
type Own struct {
	Name, Doc string
	Heals     bool // it has a heal command
	// it has a prove command, which succeeds on a node exactly while the fault is active
	Proves bool

	Admin   bool // it is an admin operation, which has no such commands
	Leader  bool // the operation runs only on the leader
	Refused bool // the operation must be refused
}

// Steps of such a fault, each of which is a command.
const (
	Inject = "inject"
	Heal   = "heal"
	Prove  = "prove"
)

// Commander is a Cluster whose system file defines faults.
type Commander interface {
	// FaultCommand runs one step of a fault on a running node, and returns its output. It returns
	// an error if the command fails.
	FaultCommand(ctx context.Context, fault, step, node string) (output []byte, err error)
}

// commandTime bounds each command.
const commandTime = 10 * time.Second

var targets = []string{fault.One, fault.Leader, fault.Minority, fault.Majority, fault.All, fault.Random}

// Kind returns the fault as a kind for plans and schedules. The kind declares no effects, since
// Rift cannot know what the commands do.
func (o Own) Kind() fault.Kind {
	if o.Admin {
		return o.adminKind()
	}
	return fault.Kind{
		Name: o.Name, Doc: o.Doc, Targets: targets, Class: faultclass.Admin, Simulated: true,
		How:   "commands from the system file, run on the target nodes",
		Proof: o.proof(),
		Draw:  fault.DrawAimed,
		New: func(p history.PlannedFault) (fault.Fault, error) {
			if err := fault.Check(p, targets, nil); err != nil {
				return nil, err
			}
			return &own{Own: o, planned: p, limit: commandTime}, nil
		},
		Able: func(c fault.Cluster) error {
			_, err := commander(c)
			return err
		},
	}
}

// proof describes how the fault is proven. A fault with a heal command needs a prove command. One
// without is a one-off action, and has taken effect once its command succeeds.
func (o Own) proof() string {
	switch {
	case o.Proves:
		return "its prove command fails before the injection, succeeds during the fault, and fails after the heal"
	case o.Heals:
		return "none: without a prove command it never counts as having taken effect"
	}
	return "its inject command succeeds"
}

func commander(c fault.Cluster) (Commander, error) {
	if r, ok := c.(Commander); ok {
		return r, nil
	}
	return nil, errors.New("this cluster cannot run commands on its nodes")
}

// own is one planned fault.
type own struct {
	Own
	planned history.PlannedFault
	limit   time.Duration   // of each command
	hit     []string        // nodes that are not healed yet
	failed  map[string]bool // nodes on which the injection failed
}

// do runs one step on a node, with a timeout.
func (f *own) do(ctx context.Context, c Commander, step, node string) error {
	ctx, cancel := context.WithTimeout(ctx, f.limit)
	defer cancel()
	done := make(chan error, 1)
	go func() {
		_, err := c.FaultCommand(ctx, f.Name, step, node)
		done <- err
	}()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
	}
	switch {
	case ctx.Err() != nil && errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fmt.Errorf("%s command on %s did not finish within %s", step, node, f.limit)
	case err != nil:
		return fmt.Errorf("%s command on %s: %w", step, node, err)
	}
	return ctx.Err()
}

// shows reports whether the prove command succeeds on a node.
func (f *own) shows(ctx context.Context, c Commander, node string) bool {
	return f.do(ctx, c, Prove, node) == nil
}

// already returns the nodes on which the prove command succeeds before the injection, and so proves
// nothing.
func (f *own) already(ctx context.Context, c Commander) []string {
	if !f.Proves {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(f.hit), func(node string) bool { return !f.shows(ctx, c, node) })
}

// awaitProof waits for at most fault.ProofTime until the prove command succeeds on every node, or
// fails on every node if in is false. It returns the nodes on which it did not.
func (f *own) awaitProof(ctx context.Context, c Commander, in bool) (others []string) {
	others = slices.Clone(f.hit)
	fault.Seen(ctx, func() bool {
		others = slices.DeleteFunc(others, func(node string) bool { return f.shows(ctx, c, node) == in })
		return len(others) == 0
	})
	return others
}

// summary describes what was done, and the result of the prove command.
func (f *own) summary(did string, nodes, others []string, verb string) string {
	text := fmt.Sprintf("%s %s on %s", did, f.Name, strings.Join(nodes, ", "))
	switch {
	case !f.Proves && f.Heals:
		return text + "; it has no prove command, so the effect is unknown"
	case !f.Proves:
		return text + "; its command succeeded"
	case len(others) > 0:
		return fmt.Sprintf("%s; its prove command does not %s on %s", text, verb, strings.Join(others, ", "))
	}
	return fmt.Sprintf("%s; its prove command %ss on every node", text, verb)
}
