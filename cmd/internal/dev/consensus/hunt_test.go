package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

// A defect makes a fake soak fail after some time, if all its mutants are on.
type defect struct {
	needs   []string
	after   time.Duration
	stalls  bool
	fragile bool // it never recurs when the run is repeated
}

func (d defect) shows(on []string) bool { return len(without(d.needs, on...)) == 0 }

// A fake is a tester with known answers. All mutants that are on are infected in a failed run.
type fake struct {
	defects        []defect
	alarmSeed      int      // with which a run fails although no mutant is infected
	blocking       []string // together, they keep the server from starting
	soaks, repeats int
	cpu            time.Duration
}

func (f *fake) soak(_ context.Context, s search) (soaked, error) {
	f.soaks++
	if len(f.blocking) > 0 && len(without(f.blocking, s.On...)) == 0 {
		return soaked{Blocking: f.blocking}, nil
	}
	result := soaked{CPU: s.Limit}
	for i, d := range f.defects {
		if d.shows(s.On) && d.after <= result.CPU && !(d.stalls && s.Patient) {
			result = soaked{CPU: d.after, Failure: &failure{Command: fmt.Sprint(i), Dir: "soak", Stalled: d.stalls, Infected: s.On}}
		}
	}
	if s.Seed == f.alarmSeed {
		result = soaked{CPU: time.Second, Failure: &failure{Dir: "alarm"}}
	}
	f.cpu += result.CPU
	return result, nil
}

func (f *fake) repeat(_ context.Context, failed failure, on []string, _ int) (repeated, error) {
	f.repeats++
	for i, d := range f.defects {
		if failed.Command == fmt.Sprint(i) && d.shows(on) && !d.fragile {
			if d.stalls {
				return repeated{Fails: true}, nil
			}
			return repeated{Fails: true, Dir: "repeat"}, nil
		}
	}
	return repeated{}, nil
}

var letters = strings.Split("abcdefghijklmnop", "")

// huntLetters hunts the mutants a to p for a minute, and returns when each was found.
func huntLetters(t *testing.T, h *hunt) map[string]time.Duration {
	t.Helper()
	h.limit, h.logf, h.found, h.infected = time.Minute, t.Logf, make(map[string]find), make(map[string]bool)
	if err := errors.Join(h.run(t.Context(), letters, 1), h.finish(t.Context(), 1)); err != nil {
		t.Fatal(err)
	}
	found := make(map[string]time.Duration)
	for id, f := range h.found {
		found[id] = f.cpu
	}
	return found
}

func TestAGroupCatchesWhatSingleSoaksWould(t *testing.T) {
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		f, want := new(fake), make(map[string]time.Duration)
		for _, id := range letters {
			d := defect{needs: []string{id}, after: time.Duration(1+r.IntN(90)) * time.Second, fragile: r.IntN(3) == 0}
			switch r.IntN(10) {
			case 0, 1:
				if d.after <= time.Minute {
					want[id] = d.after
				}
			case 2:
				d.needs = append(d.needs, letters[(slices.Index(letters, id)+1+r.IntN(len(letters)-1))%len(letters)])
			case 3:
				d.stalls, d.fragile = true, false
			default:
				continue
			}
			f.defects = append(f.defects, d)
		}
		if got := huntLetters(t, &hunt{tester: f}); !maps.Equal(got, want) {
			t.Fatalf("seed %d: found %v, want %v; the defects are %+v", seed, got, want, f.defects)
		}
	}
}

func TestHarmlessMutantsShareOneSoak(t *testing.T) {
	f := new(fake)
	if found := huntLetters(t, &hunt{tester: f}); len(found) != 0 || f.soaks != 1 {
		t.Errorf("found %v in %d soaks, want nothing in one", found, f.soaks)
	}
}

func TestAMutantThatOnlyFaultsInfectIsTriedFirst(t *testing.T) {
	f := &fake{defects: []defect{{needs: []string{"k"}, after: time.Second}}}
	if found := huntLetters(t, &hunt{tester: f, usual: without(letters, "k")}); found["k"] == 0 || f.repeats != 1 || f.soaks != 2 {
		t.Errorf("found %v with %d repeats and %d soaks, want k with one and two", found, f.repeats, f.soaks)
	}
}

func TestARunThatIsLongWithoutMutantsBlamesNone(t *testing.T) {
	f := &fake{defects: []defect{{after: time.Second, stalls: true}, {needs: []string{"c"}, after: 50 * time.Second}}}
	if found := huntLetters(t, &hunt{tester: f}); len(found) != 1 || found["c"] == 0 || f.soaks != 3 {
		t.Errorf("found %v in %d soaks, want c in three", found, f.soaks)
	}
}

func TestAFalseAlarmCatchesNothing(t *testing.T) {
	h := &hunt{tester: &fake{alarmSeed: 1}}
	if found := huntLetters(t, h); len(found) != 0 || len(h.alarms) != 1 {
		t.Errorf("found %v with %d false alarms, want nothing and one", found, len(h.alarms))
	}
}

func TestTheLongerSoakSharesItsLimit(t *testing.T) {
	f := &fake{defects: []defect{{needs: []string{"a"}, after: 35 * time.Second}, {needs: []string{"b"}, after: 40 * time.Second}}}
	if found := huntLetters(t, &hunt{tester: f, shared: true}); len(found) != 1 || f.cpu != time.Minute {
		t.Errorf("found %v in %v, want only a in a minute", found, f.cpu)
	}
}

func TestMutantsThatFailOnlyTogetherAreSeparated(t *testing.T) {
	f := &fake{defects: []defect{{needs: []string{"e", "n"}, after: time.Second}}}
	h := &hunt{tester: f}
	if found := huntLetters(t, h); len(found) != 0 || !slices.Equal(h.deferred, []string{"n"}) || f.soaks != 3 {
		t.Errorf("found %v and deferred %v in %d soaks, want nothing and n in three", found, h.deferred, f.soaks)
	}
}

func TestMutantsThatBlockAServerTogetherAreStillHunted(t *testing.T) {
	f := &fake{blocking: []string{"c", "h"}}
	want := map[string]time.Duration{"c": time.Second, "h": 2 * time.Second, "m": 3 * time.Second}
	for id, after := range want {
		f.defects = append(f.defects, defect{needs: []string{id}, after: after})
	}
	if got := huntLetters(t, &hunt{tester: f}); !maps.Equal(got, want) {
		t.Errorf("found %v, want %v", got, want)
	}
}
