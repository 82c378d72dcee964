package harness

import (
	"context"
	"slices"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/base/bubble"
	"rift/nemesis"
)

// viewSystem has the views that a function returns.
type viewSystem struct {
	System
	view func() history.View
}

func (s viewSystem) View(context.Context, Node) (history.View, error) { return s.view(), nil }

type simulatedHosts struct{ Hosts }

func (simulatedHosts) Attach(*Cluster, *nemesis.Runner, *Recorder) {}

// TestSimulatedProgramsArePolledLessWhileNothingChanges has a node whose term changes after 1.5 s,
// and which is recovering, without a response, from 4.1 s to 4.7 s.
func TestSimulatedProgramsArePolledLessWhileNothingChanges(t *testing.T) {
	dir := t.TempDir()
	var polls []int64
	bubble.Test(t, func(t *testing.T) {
		record, err := NewRecorder(dir, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer record.Close()
		c := &Cluster{hosts: simulatedHosts{}, Roster: NewRoster([]Node{{Name: "n1"}}, nil), stages: make(map[string]string)}
		c.system = viewSystem{view: func() history.View {
			now := record.Now().Milliseconds()
			switch polls = append(polls, now); {
			case now < 1500:
				return history.View{State: StateLeader, Term: 1}
			case 4100 < now && now < 4700:
				return history.View{State: history.Unreachable}
			}
			return history.View{State: StateLeader, Term: 2}
		}}
		time.AfterFunc(4100*time.Millisecond, func() { c.beginRecovery(t.Context(), "n1") })
		ctx, cancel := context.WithTimeout(t.Context(), 6500*time.Millisecond)
		defer cancel()
		(&watcher{cluster: c, record: record}).run(ctx)
	})
	if want := []int64{0, 200, 1200, 2200, 2400, 3400, 4200, 4400, 4600, 4800, 5000, 6000}; !slices.Equal(polls, want) {
		t.Errorf("it polled after %v ms, want %v", polls, want)
	}
}
