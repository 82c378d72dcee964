//go:build !wasip1

package values

import (
	"context"
	"sync"
)

// Removed records are compacted once they take garbageBytes, and 1/garbageRatio of the space of the
// live ones. So a compaction copies about garbageRatio bytes at most for each byte that it frees.
const (
	garbageBytes = 8 << 20
	garbageRatio = 4
)

// garbage tracks the records that were removed since the last compaction.
type garbage struct {
	due chan struct{} // signals that a compaction is due

	mu          sync.Mutex
	live, dead  int64  // bytes
	first, last uint64 // the lowest and the highest number of a dead record
}

func newGarbage() *garbage { return &garbage{due: make(chan struct{}, 1)} }

func (g *garbage) noteSet(length int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.live += int64(length)
}

func (g *garbage) noteRemoved(number uint64, length int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.dead == 0 {
		g.first, g.last = number, number
	}
	g.first, g.last = min(g.first, number), max(g.last, number)
	g.live -= int64(length)
	g.dead += int64(length)
	if g.dead >= max(garbageBytes, g.live/garbageRatio) {
		select {
		case g.due <- struct{}{}:
		default:
		}
	}
}

// take waits until a compaction is due, and returns the range of numbers that it must cover. It
// reports false if ctx is done first.
func (g *garbage) take(ctx context.Context) (first, last uint64, ok bool) {
	select {
	case <-ctx.Done():
		return 0, 0, false
	case <-g.due:
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	select {
	case <-g.due: // it is about the same records
	default:
	}
	g.dead = 0
	return g.first, g.last, true
}
