package harness

import (
	"slices"
	"sync"
)

// requestCounts counts the operations of each node. It is safe for concurrent use.
type requestCounts struct {
	mu     sync.Mutex
	byNode map[string]requestCount
}

type requestCount struct{ ended, served int }

// note counts an operation that has ended.
func (r *requestCounts) note(node string, served bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byNode == nil {
		r.byNode = make(map[string]requestCount)
	}
	c := r.byNode[node]
	if c.ended++; served {
		c.served++
	}
	r.byNode[node] = c
}

func (r *requestCounts) of(node string) requestCount {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.byNode[node]
}

// WatchRequests returns a function that reports whether a node is stuck after a fault of some kind:
// it has served before, but all of its requests since this call have failed or timed out. That is
// never reported if the system claims to survive such faults, since it must then recover by itself.
func (c *Cluster) WatchRequests(node, kind string) (stuck func() bool) {
	before := c.requests.of(node)
	test := c.test
	Promise(c.declared(), &test)
	return func() bool {
		now := c.requests.of(node)
		return before.served > 0 && now.served == before.served && now.ended > before.ended && !slices.Contains(test.Survives, kind)
	}
}
