package nemesis

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/base/bubble"
	"rift/nemesis/internal/faulttest"
	"rift/nemesis/internal/shards"
)

// oneShard is a store whose only shard can move from g1 (n1) to g2 (n2). Each step
// of the move takes stepTime.
type oneShard struct {
	Cluster
	board  Board
	began  time.Time
	moving bool
	defect string
}

const stepTime = 100 * time.Millisecond

func (s *oneShard) Nodes() []string          { return []string{"n1", "n2", "n3"} }
func (s *oneShard) Host(string) (Host, bool) { return Host{}, true }
func (s *oneShard) Board() *Board            { return &s.board }
func (s *oneShard) Shards() (Shards, error)  { return s, nil }
func (s *oneShard) Gateways() []string       { return []string{"n3"} }
func (s *oneShard) ActiveKey() string        { return "k" }

func (s *oneShard) Role(node string) string {
	return history.Test{Roles: []string{"g1", "g2", "gateway"}}.Role(node)
}

func (s *oneShard) RoleLeader(_ context.Context, role string) (string, error) {
	return "n" + role[1:], nil
}

// step returns 0 until the freeze, 1 until the map changes, 2 until the move ends, and then more.
func (s *oneShard) step() int {
	if !s.moving || s.defect == "stuck" {
		return 0
	}
	return int(time.Since(s.began) / stepTime)
}

func (s *oneShard) Change(context.Context, string, ShardChange) error {
	if s.defect == "refuses" {
		return ErrChangeRefused
	}
	s.moving, s.began = s.defect != "ignores", time.Now()
	return nil
}

func (s *oneShard) Map(context.Context, string) (ShardMap, error) {
	m := ShardMap{Groups: []string{"g1", "g2"}, Shards: []Shard{{ID: 1, Group: "g1"}}, Position: strings.Clone}
	if s.moving && s.step() < 3 {
		m.Moves = []ShardMove{{ID: 7, Source: "g1", Target: "g2"}}
	}
	if s.step() >= 2 {
		m.Shards[0].Group = "g2"
	}
	return m, nil
}

func (s *oneShard) Ownership(_ context.Context, node string) (o Ownership, _ error) {
	switch {
	case node == "n1" && (s.step() == 0 || s.defect == "two owners"), node == "n2" && s.step() >= 2 && s.defect != "no owner":
		o.Owned = []KeyRange{{}}
	case node == "n1" && s.step() == 1:
		o.Frozen = 7
	}
	return o, nil
}

func TestReshardIsProvenOnlyByItsEffect(t *testing.T) {
	for _, c := range []struct{ target, defect, want string }{
		{"move", "", "from g1 to g2: done"},
		{"move", "refuses", "refused"},
		{"move", "ignores", "the shard map does not show the change"},
		{"split", "ignores", "the shard map does not show the change"},
		{"merge", "one shard", "allows no merge"},
		{"move", "stuck", "has not finished"},
		{"move", "no owner", "g2 does not confirm"},
		{"move", "two owners", "g1 does not confirm"},
	} {
		bubble.Test(t, func(t *testing.T) {
			f, err := shards.Reshard.New(history.PlannedFault{Target: c.target})
			if err != nil {
				t.Fatal(err)
			}
			e, err := f.Inject(t.Context(), &oneShard{defect: c.defect}, faulttest.Random())
			if err != nil || e.Proven != (c.defect == "") || !strings.Contains(e.Summary, c.want) {
				t.Errorf("%+v: proven %t, %q, %v", c, e.Proven, e.Summary, err)
			}
		})
	}
}

func TestTargetsWaitForTheirStepOfAMove(t *testing.T) {
	if err := LearnRoles([]string{"g1", "g2", "gateway"}); err != nil {
		t.Fatal(err)
	}
	bubble.Test(t, func(t *testing.T) {
		s := &oneShard{moving: true, began: time.Now()}
		for step, target := range []string{"source/leader@copy", "target/all@freeze", "gateway@clean"} {
			reached := -1
			nodes, err := Pick(OnMoment(t.Context(), func() { reached = s.step() }), s, target, faulttest.Random())
			if err != nil || reached != step || !slices.Equal(nodes, s.Nodes()[step:step+1]) {
				t.Errorf("%s: %v at step %d, %v", target, nodes, reached, err)
			}
		}
		if nodes, err := Pick(t.Context(), s, "source@copy", faulttest.Random()); !errors.Is(err, ErrNoMove) {
			t.Errorf("after the step: %v, %v", nodes, err)
		}
	})
}

func TestBadTargetsAtMovesAreRefused(t *testing.T) {
	for target, want := range map[string]string{"sorce@copy": `"sorce"`, "source/boss@copy": `"boss"`, "source@frozen": `"frozen"`} {
		if _, err := ParseChoices([]string{"kill:" + target}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", target, err)
		}
	}
	if Fit([]history.PlannedFault{{Kind: "kill", Target: "source@copy"}}, Setting{}) == nil {
		t.Error("a target at a move fits a system without shards")
	}
}

func TestReshardFillsTheMainPhase(t *testing.T) {
	choices, err := ParseChoices([]string{"reshard", "kill", "pause:one"})
	if err != nil {
		t.Fatal(err)
	}
	end, atMove := history.Duration(minLength), make(map[string]bool)
	for _, f := range Schedule(1, time.Minute, AimAtMoves(choices, nil)) {
		atMove[f.Kind] = atMove[f.Kind] || AtMove(f.Target)
		if f.Kind == "reshard" && f.At == end {
			end += f.For
		}
	}
	if time.Duration(end) < time.Minute-minLength || !atMove["kill"] || atMove["pause"] {
		t.Errorf("changes without a gap until %s; aimed at moves: %v", end, atMove)
	}
}
