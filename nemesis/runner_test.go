package nemesis

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/base/bubble"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

// notes is a recorder that keeps everything.
type notes struct {
	mu       sync.Mutex
	start    time.Time
	events   []history.Op
	evidence []history.Evidence
}

func (n *notes) Now() time.Duration { return time.Since(n.start) }

func (n *notes) Event(op history.Op) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.events = append(n.events, op)
}

func (n *notes) Evidence(e history.Evidence) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.evidence = append(n.evidence, e)
}

// scripted is a fault that does what a test says.
type scripted struct {
	inject func() (history.Evidence, error)
	heal   func() (history.Evidence, error)
}

func (f scripted) Inject(context.Context, fault.Cluster, *rand.Rand) (history.Evidence, error) {
	return f.inject()
}
func (f scripted) Heal(context.Context, fault.Cluster) (history.Evidence, error) { return f.heal() }

// withKind has a test's own kind of fault among Kinds while it runs.
func withKind(t *testing.T, f fault.Fault) {
	t.Helper()
	before := Kinds
	Kinds = append(Kinds[:len(Kinds):len(Kinds)], fault.Kind{
		Name: "scripted", Targets: []string{"any"}, Effects: []history.Effect{history.EffectPause},
		New: func(history.PlannedFault) (fault.Fault, error) { return f, nil },
	})
	t.Cleanup(func() { Kinds = before })
}

func runScripted(t *testing.T, ctx context.Context, f fault.Fault, length time.Duration) ([]history.Evidence, error) {
	t.Helper()
	withKind(t, f)
	n := &notes{start: time.Now()}
	r := &Runner{Cluster: faulttest.NewProcessCluster(t, 0), Record: n, Log: slog.New(slog.DiscardHandler), HealTime: 500 * time.Millisecond}
	err := r.Run(ctx, []history.PlannedFault{{ID: 1, Lane: "l", Kind: "scripted", Target: "any", For: history.Duration(length)}})
	if len(r.Active()) > 0 {
		t.Errorf("after the run, %v are active", r.Active())
	}
	return n.evidence, err
}

func good() (history.Evidence, error) { return history.Evidence{Proven: true}, nil }

func TestEvidenceHasTheEffectsOfAnAddedKind(t *testing.T) {
	evidence, err := runScripted(t, t.Context(), scripted{inject: good, heal: good}, time.Millisecond)
	if err != nil || len(evidence) != 2 {
		t.Fatalf("evidence %+v, error %v", evidence, err)
	}
	for _, e := range evidence {
		if !e.Has(history.EffectPause) || e.Has(history.EffectExit) {
			t.Errorf("%s has the effects %v, want only pause", e.Step, e.Effects)
		}
	}
}

func TestAFaultThatFindsNobodyTriesAgain(t *testing.T) {
	tries := 0
	evidence, err := runScripted(t, t.Context(), scripted{heal: good, inject: func() (history.Evidence, error) {
		switch tries++; tries {
		case 1:
			return Skip("all taken"), nil
		case 2:
			return history.Evidence{}, fmt.Errorf("ask: %w", fault.ErrNoLeader)
		}
		return good()
	}}, 2*time.Second)
	if err != nil || len(evidence) != 2 || !evidence[0].Proven || evidence[0].Skipped || tries != 3 {
		t.Errorf("%d tries, evidence %+v, error %v", tries, evidence, err)
	}
}

func TestAFaultIsHealedWhenTheRunIsInterrupted(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	evidence, err := runScripted(t, ctx, scripted{heal: good, inject: func() (history.Evidence, error) {
		interrupt()
		return good()
	}}, time.Hour)
	if err != nil || len(evidence) != 2 || evidence[1].Step != history.StepHeal {
		t.Errorf("evidence %+v, error %v", evidence, err)
	}
}

func TestAFaultThatCannotBePutInIsHealedAndSaid(t *testing.T) {
	evidence, err := runScripted(t, t.Context(), scripted{heal: good, inject: func() (history.Evidence, error) {
		return history.Evidence{Proven: true}, errors.New("no such table")
	}}, time.Millisecond)
	if err != nil || len(evidence) != 2 || evidence[0].Proven || evidence[0].Error != "no such table" {
		t.Errorf("evidence %+v, error %v", evidence, err)
	}
}

func TestAFaultThatDoesNotHealFailsTheRun(t *testing.T) {
	_, err := runScripted(t, t.Context(), scripted{inject: good, heal: func() (history.Evidence, error) {
		return history.Evidence{}, errors.New("still cut")
	}}, time.Millisecond)
	if err == nil {
		t.Error("the run goes on with a fault that is still in")
	}
}

// undone is a fault that a restart undoes.
type undone struct {
	scripted
	again *int // how often it was put in again
}

func (f undone) Reapply(context.Context, fault.Cluster, string) (history.Evidence, bool, error) {
	*f.again++
	return history.Evidence{Proven: true}, true, nil
}

// A heal that starts a node must not wait for itself, and what is being healed is not put in again.
func TestAHealMayStartNodes(t *testing.T) {
	n := &notes{start: time.Now()}
	r := &Runner{Cluster: faulttest.NewProcessCluster(t, 0), Record: n, Log: slog.New(slog.DiscardHandler)}
	again := 0
	withKind(t, undone{scripted{inject: good, heal: func() (history.Evidence, error) {
		r.Restarted(t.Context(), "n1")
		return good()
	}}, &again})
	healed := make(chan error, 1)
	go func() {
		healed <- r.Run(t.Context(), []history.PlannedFault{{ID: 1, Lane: "l", Kind: "scripted", Target: "any"}})
	}()
	select {
	case err := <-healed:
		if err != nil || again != 0 || len(n.evidence) != 2 {
			t.Errorf("put in again %d times, evidence %+v, error %v", again, n.evidence, err)
		}
	case <-time.After(20 * time.Second):
		t.Fatal("a heal that starts a node waits for itself")
	}
}

func TestHoldPutsAllInAndReleasesThem(t *testing.T) {
	var mu sync.Mutex
	in, most, healed := 0, 0, 0
	withKind(t, scripted{
		inject: func() (history.Evidence, error) {
			mu.Lock()
			defer mu.Unlock()
			in++
			most = max(most, in)
			return good()
		},
		heal: func() (history.Evidence, error) {
			mu.Lock()
			defer mu.Unlock()
			in--
			healed++
			return good()
		},
	})
	n := &notes{start: time.Now()}
	r := &Runner{Cluster: faulttest.NewProcessCluster(t, 0), Record: n, Log: slog.New(slog.DiscardHandler)}
	var plan []history.PlannedFault
	for id := 1; id <= 3; id++ {
		plan = append(plan, history.PlannedFault{ID: id, Lane: fmt.Sprint(id), Kind: "scripted", Target: "any", For: history.Duration(time.Hour)})
	}
	ctx, interrupt := context.WithCancel(t.Context())
	release := r.Hold(ctx, plan)
	if most != 3 || len(r.Active()) != 3 {
		t.Errorf("%d are in at once, %v are active", most, r.Active())
	}
	interrupt()
	if err := release(); err != nil || healed != 3 || len(r.Active()) > 0 {
		t.Errorf("%d were healed, %v are active, error %v", healed, r.Active(), err)
	}
	processes := make(map[int]bool)
	for _, e := range n.events {
		processes[e.Process] = true
	}
	if len(processes) != 3 || processes[0] {
		t.Errorf("the lanes are %v", processes)
	}
	if err := r.Hold(t.Context(), []history.PlannedFault{{ID: 4, Kind: "no such kind"}})(); err == nil {
		t.Error("a fault of no kind was held")
	}
}

func TestAHealThatIsNotProvenIsTriedAgain(t *testing.T) {
	tries := 0
	evidence, err := runScripted(t, t.Context(), scripted{inject: good, heal: func() (history.Evidence, error) {
		tries++
		return history.Evidence{Proven: tries == 2}, nil
	}}, time.Millisecond)
	if err != nil || tries != 2 || len(evidence) != 2 || !evidence[1].Proven {
		t.Errorf("%d tries, evidence %+v, error %v", tries, evidence, err)
	}
}

// TestRestPostponesThePlan has two faults, of which the second comes after a rest of a minute.
func TestRestPostponesThePlan(t *testing.T) {
	withKind(t, scripted{inject: good, heal: good})
	kind := Kinds[len(Kinds)-1].Name
	c := faulttest.NewProcessCluster(t, 1)
	bubble.Test(t, func(t *testing.T) {
		const second = history.Duration(time.Second)
		record := &notes{start: time.Now()}
		var since []time.Duration
		r := &Runner{Cluster: c, Record: record, Log: slog.New(slog.DiscardHandler), Rest: func(_ context.Context, quiet time.Duration) {
			since = append(since, quiet)
			time.Sleep(time.Minute)
		}}
		err := r.Run(t.Context(), []history.PlannedFault{
			{ID: 1, Kind: kind, Lane: "a", At: second, For: second},
			{ID: 2, Kind: kind, Lane: "a", At: 3 * second, For: 2 * second},
			{ID: 3, Kind: kind, Lane: "b", At: 4 * second, For: 2 * second},
		})
		var times []int
		for _, e := range record.evidence {
			times = append(times, int(e.Time.Seconds()))
		}
		if want := []int{1, 2, 63, 64, 65, 66}; err != nil || !slices.Equal(times, want) || !slices.Equal(since, []time.Duration{2 * time.Second}) || r.Delay() != time.Minute {
			t.Errorf("%v; steps at %v, want %v; rests since %v, for %s", err, times, want, since, r.Delay())
		}
	})
}

// TestASerialPlanWaitsForAFaultThatIsLate has a heal of a minute, where a second was planned.
func TestASerialPlanWaitsForAFaultThatIsLate(t *testing.T) {
	withKind(t, scripted{inject: good, heal: func() (history.Evidence, error) {
		time.Sleep(time.Minute)
		return good()
	}})
	kind := &Kinds[len(Kinds)-1]
	kind.Exclusive = true
	c := faulttest.NewProcessCluster(t, 1)
	bubble.Test(t, func(t *testing.T) {
		const second = history.Duration(time.Second)
		record := &notes{start: time.Now()}
		r := &Runner{Cluster: c, Record: record, Log: slog.New(slog.DiscardHandler), Serial: true}
		err := r.Run(t.Context(), []history.PlannedFault{
			{ID: 1, Kind: kind.Name, Lane: "a", For: second},
			{ID: 2, Kind: kind.Name, Lane: "b", At: 2 * second, For: second},
		})
		if want := time.Second + time.Minute + turnGap; err != nil || record.evidence[2].Time != want {
			t.Errorf("%v; the second fault must begin at %s: %+v", err, want, record.evidence)
		}
	})
}
