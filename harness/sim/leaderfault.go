package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/nemesis"
)

// leaderKill kills the current leader repeatedly, as long as a majority stays up.
type leaderKill struct {
	planned history.PlannedFault
	killed  []string
	down    map[string]time.Duration // nodes that are down, and when to start them again
}

func (k *leaderKill) inject(l *lane, p history.PlannedFault, r *rand.Rand) (history.Evidence, error) {
	k.planned, k.down = p, make(map[string]time.Duration)
	why, err := k.strike(l, r)
	if err != nil || why != "" {
		return nemesis.Skip(why), err
	}
	return history.Evidence{Nodes: k.killed[:1:1], Proven: l.allDown(k.killed), Summary: "killed leader " + k.killed[0]}, nil
}

// strike kills the leader, or returns why it does not.
func (k *leaderKill) strike(l *lane, r *rand.Rand) (why string, err error) {
	leader, err := l.Leader(context.Background())
	if err != nil {
		return "", err
	}
	up := 0
	for _, node := range l.alike(leader) {
		if l.machines[node].process != nil && l.board.Free(node) {
			up++
		}
	}
	if up-1 < len(withRole(l.nodes, l.Role(leader)))/2+1 {
		return fmt.Sprintf("without %s no majority would be up", leader), nil
	}
	if l.board.Claim(leader, k.planned.ID, "down") != nil {
		return leader + " is taken", nil
	}
	l.killAll([]string{leader}, r)
	k.killed = append(k.killed, leader)
	k.down[leader] = l.now() + span(k.planned.Args["down"])
	return "", nil
}

func (k *leaderKill) goOn(l *lane, until time.Duration, r *rand.Rand) {
	const look = 50 * time.Millisecond
	every := span(k.planned.Args["every"])
	for next := l.now() + every; l.now() < until && l.sleep(look); {
		for _, node := range l.names() {
			if due, down := k.down[node]; down && l.now() >= due {
				l.raise([]string{node}, k.planned)
				delete(k.down, node)
			}
		}
		if l.now() >= next {
			_, _ = k.strike(l, r) // a leader that cannot be killed now is left alone
			next = l.now() + every
		}
	}
}

func (k *leaderKill) heal(l *lane) (history.Evidence, error) {
	if len(k.killed) == 0 {
		return nemesis.Skip("nobody was killed"), nil
	}
	var down []string
	for _, node := range l.names() {
		if _, is := k.down[node]; is {
			down = append(down, node)
		}
	}
	e := l.raise(down, k.planned)
	e.Nodes = slices.Compact(slices.Sorted(slices.Values(k.killed)))
	e.Measures = map[string]float64{"kills": float64(len(k.killed))}
	e.Summary = fmt.Sprintf("the leader was killed %d times: %s; all run", len(k.killed), strings.Join(k.killed, ", "))
	return e, nil
}
