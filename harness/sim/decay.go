package sim

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"rift/harness/history"
	"rift/nemesis"
)

// decay damages a file of each node while the nodes are stopped. Healing starts the nodes, but does
// not repair the files. Nodes that detect the damage and refuse to start stay down.
type decay struct {
	kill
	// damages a file that is not empty, and describes the damage
	harm func(f *file, p history.PlannedFault, r *rand.Rand) string
}

func (d *decay) inject(l *lane, p history.PlannedFault, r *rand.Rand) (history.Evidence, error) {
	d.planned = p
	taken, err := l.take(p, "down", r)
	if err != nil || len(taken) == 0 {
		return nobody(p), err
	}
	var damaged, refused []string
	for _, node := range taken {
		m := l.machines[node]
		found := m.disk.holding(p.Args["path"])
		if err = l.board.Damage(node, p.ID, len(l.alike(node))); err == nil && len(found) == 0 {
			err = fmt.Errorf("%s has no such file yet: %s", node, p.Args["path"])
		}
		if err != nil {
			refused = append(refused, err.Error())
			l.board.Release(node, p.ID)
			continue
		}
		m.kill()
		hit := found[r.IntN(len(found))]
		f, _, _ := m.disk.find(hit)
		damaged = append(damaged, fmt.Sprintf("%s of %s %s", inData(hit), node, d.harm(f, p, r)))
		d.down = append(d.down, node)
	}
	if len(damaged) == 0 {
		return nemesis.Skip(strings.Join(refused, "; ")), nil
	}
	return history.Evidence{
		Nodes: d.down, Proven: l.allDown(d.down), Summary: fmt.Sprintf("killed %s, and damaged: %s", strings.Join(d.down, ", "), strings.Join(damaged, "; ")),
	}, nil
}

func (d *decay) heal(l *lane) (history.Evidence, error) {
	e, err := d.kill.heal(l)
	for until := l.now() + nemesis.RefuseTime; len(d.down) > 0 && !l.allDown(d.down) && l.now() < until && l.sleep(50*time.Millisecond); {
	}
	e.Summary += nemesis.StayDown(&l.board, d.down)
	return e, err
}

// cutOffEnd cuts off the end of a file, up to the number of bytes that the fault names.
func cutOffEnd(f *file, p history.PlannedFault, r *rand.Rand) string {
	limit, _ := strconv.Atoi(p.Args["bytes"]) // it was checked
	n := 1 + r.IntN(min(limit, len(f.data)))
	f.cut(len(f.data) - n)
	return fmt.Sprintf("has lost its last %d bytes, and has %d left", n, len(f.data))
}

// flipBit flips one bit of a file.
func flipBit(f *file, _ history.PlannedFault, r *rand.Rand) string {
	at, bit := r.IntN(len(f.data)), r.IntN(8)
	f.flip(at, bit)
	return fmt.Sprintf("has bit %d of byte %d flipped", bit, at)
}

// bitFlip flips bits of files at rest, or of data that reads return.
type bitFlip struct{ effect }

func (b *bitFlip) inject(l *lane, p history.PlannedFault, r *rand.Rand) (history.Evidence, error) {
	b.effect = &decay{harm: flipBit}
	if p.Args["mode"] == "read" {
		b.effect = &diskFault{}
	}
	return b.effect.inject(l, p, r)
}
