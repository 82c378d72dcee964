package harness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/base/bubble"
	"rift/nemesis"
)

// laggingSystem has nodes that come to hold the same after a while, or never.
type laggingSystem struct {
	System
	began  time.Time
	behind time.Duration // for how long n2 is a revision behind
}

func (s laggingSystem) View(_ context.Context, n Node) (history.View, error) {
	v := history.View{State: "follower", Applied: 12, Revision: 9}
	if n.Name == "n2" && time.Since(s.began) < s.behind {
		v.Applied, v.Revision = 11, 8
	}
	return v, nil
}

func (laggingSystem) StateHash(_ context.Context, n Node, revision uint64) (string, error) {
	return fmt.Sprintf("hash of %d", revision), nil
}

// TestTheLastViewsWaitForWhoIsBehind has a node catch up late, and one that never does.
func TestTheLastViewsWaitForWhoIsBehind(t *testing.T) {
	for _, tc := range []struct {
		behind time.Duration
		views  int           // of each node
		apart  time.Duration // the first and the last at least
		last   uint64        // revision of n2
	}{
		{0, 1, 0, 9},
		{settleTime - time.Second, 1, 0, 9},
		{time.Hour, 2, settleTime, 8},
	} {
		dir := t.TempDir()
		bubble.Test(t, func(t *testing.T) {
			record, err := NewRecorder(dir, nil)
			if err != nil {
				t.Fatal(err)
			}
			c := &Cluster{
				system: laggingSystem{began: time.Now(), behind: tc.behind}, log: slog.New(slog.NewTextHandler(io.Discard, nil)),
				hosts:  runningHosts{},
				Roster: NewRoster([]Node{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}, nil),
			}
			(&run{record: record, cluster: c}).lastViews(t.Context())
			if err := record.Close(); err != nil {
				t.Fatal(err)
			}
		})
		if err := history.WriteFile(dir+"/"+history.HistoryFile, nil); err != nil {
			t.Fatal(err)
		}
		got, err := history.Load(dir)
		if err != nil {
			t.Fatal(err)
		}
		var n2 []history.View
		for _, v := range got.Views {
			if v.Node == "n2" {
				n2 = append(n2, v)
			}
		}
		if len(n2) != tc.views || n2[len(n2)-1].Time-n2[0].Time < tc.apart {
			t.Errorf("behind for %s: n2 was taken down as %+v", tc.behind, n2)
			continue
		}
		if last := n2[len(n2)-1]; last.Revision != tc.last || last.StateHash != fmt.Sprintf("hash of %d", tc.last) {
			t.Errorf("behind for %s: in the end n2 was %+v", tc.behind, last)
		}
	}
}

// compactedSystem has one node that can no longer hash its history.
type compactedSystem struct{ System }

func (compactedSystem) StateHash(_ context.Context, n Node, _ uint64) (string, error) {
	if n.Name == "n2" {
		return "", errors.ErrUnsupported
	}
	return "hash", nil
}

func (compactedSystem) Digest(context.Context, Node, uint64) (string, error) { return "digest", nil }

func TestReplicasAreComparedAfterACompaction(t *testing.T) {
	c := &Cluster{system: compactedSystem{}, hosts: runningHosts{}, Roster: NewRoster([]Node{{Name: "n1"}, {Name: "n2"}}, nil)}
	views := []history.View{{Node: "n1", State: "leader"}, {Node: "n2", State: "follower"}}
	if c.addHashes(t.Context(), views); views[0].StateHash != "digest" || views[1].StateHash != "digest" {
		t.Errorf("got %+v", views)
	}
}

// runningHosts has a running process for every node.
type runningHosts struct{ Hosts }

func (runningHosts) Host(string) (nemesis.Host, bool) { return nemesis.Host{}, true }

func TestNodesWithTheSameLogGetLessTime(t *testing.T) {
	spare := history.View{State: history.NoMember}
	for _, c := range []struct {
		first, second uint64
		want          time.Duration
	}{{12, 12, sameLogTime}, {12, 11, settleTime}, {0, 0, settleTime}} {
		if got := patienceWith([]history.View{spare, {Applied: c.first}, {Applied: c.second}}); got != c.want {
			t.Errorf("at indexes %d and %d they get %s, want %s", c.first, c.second, got, c.want)
		}
	}
}
