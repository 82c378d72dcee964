package harness

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/base/bubble"
)

// hashingSystem has n2 a little behind the other nodes, with the hashes that a function returns.
type hashingSystem struct {
	System
	n2 func() (string, error)
}

func (hashingSystem) View(_ context.Context, n Node) (history.View, error) {
	return history.View{State: "follower", Revision: map[string]uint64{"n1": 9, "n2": 7, "n3": 8}[n.Name]}, nil
}

func (s hashingSystem) StateHash(_ context.Context, n Node, revision uint64) (string, error) {
	if n.Name == "n2" {
		return s.n2()
	}
	return fmt.Sprint(revision), nil
}

// digestingSystem has the same hashes, but only as digests.
type digestingSystem struct{ hashingSystem }

func (digestingSystem) StateHash(context.Context, Node, uint64) (string, error) {
	return "", errors.ErrUnsupported
}

func (s digestingSystem) Digest(ctx context.Context, n Node, revision uint64) (string, error) {
	return s.hashingSystem.StateHash(ctx, n, revision)
}

func TestARestartedNodeIsComparedWithItsPeers(t *testing.T) {
	for _, c := range []struct {
		name   string
		hashes []string // that n2 returns in turn; the last repeats
		err    error
		want   bool
	}{
		{"the same", []string{"7"}, nil, false},
		{"different", []string{"x"}, nil, true},
		{"different only once", []string{"x", "7"}, nil, false},
		{"the same digests", []string{"7"}, nil, false},
		{"different digests", []string{"x"}, nil, true},
		{"no digests", []string{"x"}, errors.ErrUnsupported, false},
		{"no response", []string{"x"}, errors.New("refused"), false},
		{"no hashes", []string{"x"}, errors.ErrUnsupported, false},
	} {
		dir := t.TempDir()
		bubble.Test(t, func(t *testing.T) {
			record, err := NewRecorder(dir, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer record.Close()
			asked := 0
			cluster := &Cluster{
				system: hashingSystem{n2: func() (string, error) {
					asked++
					return c.hashes[min(asked, len(c.hashes))-1], c.err
				}},
				Roster: NewRoster([]Node{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}, nil),
				stages: map[string]string{"n2": history.StageServing}, starts: map[string]int{"n2": 1},
			}
			if strings.HasSuffix(c.name, "digests") {
				cluster.system = digestingSystem{cluster.system.(hashingSystem)}
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if got := (&run{record: record, cluster: cluster}).compareRestarted(ctx); got != c.want || asked == 0 {
				t.Errorf("%s: diverged is %v after %d hashes", c.name, got, asked)
			}
		})
		got, err := history.Load(dir)
		if err != nil {
			t.Fatal(err)
		}
		if (len(got.Views) == 3) != c.want {
			t.Errorf("%s: it recorded %+v", c.name, got.Views)
		}
	}
}
