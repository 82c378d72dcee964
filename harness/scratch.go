package harness

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/secret"
	"rift/nemesis"
)

// Scratch starts a cluster, calls use, and tears the cluster down. It records nothing.
func Scratch(ctx context.Context, s Spec, use func(c *Cluster) error) (err error) {
	defer interrupt.Allow(ctx, interrupt.CleanupTime)()
	ctx = secret.NewContext(ctx, s.Secrets)
	s.System = systemFor(s.System, s.Test)
	s.Test.Roles, s.Test.Groups = RolesOf(s.System, s.Test), GroupsOf(s.System, s.Test)
	c := &Cluster{hosts: s.Hosts, system: s.System, test: s.Test, tag: s.Tag, dir: s.Dir, log: s.Log}
	defer func() {
		down, cancel := context.WithTimeout(context.WithoutCancel(ctx), tearDownTime)
		defer cancel()
		err = errors.Join(err, c.tearDown(down))
	}()
	up, cancel := context.WithTimeout(ctx, setupTimeOf(s.System))
	defer cancel()
	if err := c.Up(up); err != nil {
		return fmt.Errorf("set up the cluster: %w%s", err, c.lastWords(up, err))
	}
	return use(c)
}

// Trial is the result of one fault on a scratch cluster.
type Trial struct {
	Inject, Heal history.Evidence
	Err          error // why the fault could not be injected or healed
}

// Proven reports whether the fault was seen to take effect and to be gone after healing.
func (t Trial) Proven() bool {
	return t.Err == nil && t.Inject.Proven && (t.Heal.Proven || t.Heal.Skipped)
}

// Try injects one fault as a run would, heals it as soon as its effect has been measured, and waits
// for the cluster to recover. The fault's duration only limits the wait for that effect.
func (c *Cluster) Try(ctx context.Context, p history.PlannedFault) Trial {
	if err := nemesis.Able([]history.PlannedFault{p}, c); err != nil {
		return Trial{Err: err}
	}
	seen := &trialRecord{start: time.Now()}
	faults := &nemesis.Runner{Cluster: c, Record: seen, Log: c.log}
	c.onRestart(faults.Restarted)
	defer c.onRestart(nil)
	release := faults.Hold(ctx, []history.PlannedFault{p})
	err := release()
	again, cancel := context.WithTimeout(ctx, patienceFor(c.system, c.test))
	defer cancel()
	_, down := c.Recover(again)
	t := seen.trial()
	t.Err = errors.Join(err, down, ctx.Err())
	return t
}

// trialRecord keeps the evidence of one fault.
type trialRecord struct {
	start time.Time
	mu    sync.Mutex
	all   []history.Evidence
}

// Now returns the time since the trial began.
func (s *trialRecord) Now() time.Duration { return time.Since(s.start) }

// Event does nothing: a trial has no history.
func (s *trialRecord) Event(history.Op) {}

// Evidence keeps the evidence of one step.
func (s *trialRecord) Evidence(e history.Evidence) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = append(s.all, e)
}

func (s *trialRecord) trial() (t Trial) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.all {
		switch e.Step {
		case history.StepInject:
			t.Inject = e
		case history.StepHeal:
			t.Heal = e
		}
	}
	return t
}
