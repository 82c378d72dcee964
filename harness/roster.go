package harness

import (
	"fmt"
	"slices"
	"sync"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// Roster tracks which nodes belong to a cluster as its membership changes, and the identities by
// which the system knows them. It is safe for concurrent use.
type Roster struct {
	nodes  []Node // the initial members, which clients connect to
	spares []Node // nodes that membership faults may add

	mu       sync.Mutex
	enlisted map[string]bool // spares that have joined or are joining
	// node -> identity, where the two differ
	identities map[string]string
	owners     map[string]string // identity -> node, including past identities
}

// NewRoster returns a roster with the given initial members and spares.
func NewRoster(nodes, spares []Node) *Roster { return &Roster{nodes: nodes, spares: spares} }

// Node returns the node or spare with the given name.
func (r *Roster) Node(name string) (Node, bool) {
	return lists.Find(r.All(), func(n Node) bool { return n.Name == name })
}

// All returns the initial members followed by the spares.
func (r *Roster) All() []Node { return slices.Concat(r.nodes, r.spares) }

// Belonging returns the nodes that belong to the cluster: all initial members, even one that a
// fault has temporarily removed, and the spares that have joined.
func (r *Roster) Belonging() []Node {
	return slices.DeleteFunc(r.All(), func(n Node) bool { return !r.Belongs(n.Name) })
}

// Belongs reports whether [Roster.Belonging] includes node.
func (r *Roster) Belongs(node string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.enlisted[node] || !slices.ContainsFunc(r.spares, func(n Node) bool { return n.Name == node })
}

// Spares returns the spare nodes that have not joined.
func (r *Roster) Spares() []string {
	var names []string
	for _, n := range r.spares {
		if !r.Belongs(n.Name) {
			names = append(names, n.Name)
		}
	}
	return names
}

// enlist records that a node joins under an identity.
func (r *Roster) enlist(node, identity string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.enlisted == nil {
		r.enlisted, r.identities, r.owners = make(map[string]bool), make(map[string]string), make(map[string]string)
	}
	r.enlisted[node], r.identities[node], r.owners[identity] = true, identity, node
}

// Retire records that a spare has left the cluster.
func (r *Roster) Retire(node string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.enlisted, node)
}

// NewIdentity returns an unused identity: the node's name if it has never run, otherwise n3-2, n3-3
// and so on.
func (r *Roster) NewIdentity(node string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	ran := slices.ContainsFunc(r.nodes, func(n Node) bool { return n.Name == node })
	for identity, life := node, 2; ; identity, life = fmt.Sprintf("%s-%d", node, life), life+1 {
		if _, used := r.owners[identity]; !used && !(ran && identity == node) {
			return identity
		}
	}
}

// identity returns the name by which the system knows a node.
func (r *Roster) identity(node string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if identity, ok := r.identities[node]; ok {
		return identity
	}
	return node
}

// owner returns the node that has, or had, an identity.
func (r *Roster) owner(identity string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if node, ok := r.owners[identity]; ok {
		return node
	}
	return identity
}

// ByNode replaces the identities in v with node names.
func (r *Roster) ByNode(v history.View) history.View {
	v.Leader = r.owner(v.Leader)
	voters := lists.Map(v.Voters, r.owner)
	if v.Voters != nil {
		v.Voters = voters
	}
	return v
}
