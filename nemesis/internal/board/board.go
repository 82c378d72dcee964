// Package board tracks what faults have done to the nodes of a cluster, so that overlapping faults
// leave each other's nodes alone, and together preserve a quorum.
package board

import (
	"errors"
	"fmt"
	"slices"
	"sort"
	"sync"
)

// Board tracks what faults have done to the nodes. It keeps one lane from pausing a node that
// another has killed, or resuming one that another has paused, and it preserves a quorum if the
// test asks for one. The zero value is ready to use, and preserves no quorum.
type Board struct {
	mu        sync.Mutex
	claims    map[string]claim
	lent      map[string]claim       // shared claims whose nodes an urgent fault has taken over
	urgent    map[int]bool           // see Urge
	impaired  map[int][]string       // nodes, by fault
	severed   map[int][]link         // by fault
	withheld  map[int][]link         // see Withhold
	spared    map[int][]string       // nodes denied to a fault to preserve the quorum
	quorum    *quorum                // nil: none is kept
	damaged   map[string]int         // the fault that first damaged a node's data
	kept      map[string]string      // why a node stays down for the rest of the run
	protected map[string]bool        // see Protect
	starts    map[string]*sync.Mutex // see HoldStart
	roles     func(node string) string
	marks     int // counts the claims, impairments and cuts, for Undisturbed
}

// link is one direction between two nodes: from, to.
type link = [2]string

// refuses is why a node stays down after its data was damaged.
const refuses = "it refuses to start with its damaged data"

type claim struct {
	fault  int
	state  string
	shared bool // see Share
}

// Killed is the state of a node that a fault keeps down without touching its files.
const Killed = "killed"

// Changing is the state of a node that a change of membership adds, removes or wipes.
const Changing = "changing membership"

// ErrQuorum reports that a fault would leave no quorum, in a test that keeps one.
var ErrQuorum = errors.New("it would leave no quorum")

// KeepQuorum makes the board reject anything that would leave no quorum. A quorum is a majority of
// each role whose nodes are up, neither claimed nor impaired, and fully connected. The board calls
// both functions on every check; they must not use the board.
func (b *Board) KeepQuorum(nodes func() []string, up func(node string) bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.quorum = &quorum{nodes, up}
}

// GiveRoles sets the function that returns a node's role. Majorities are counted within each role.
// The function must not use the board.
func (b *Board) GiveRoles(role func(node string) string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.roles = role
}

func (b *Board) role(node string) string {
	if b.roles == nil {
		return ""
	}
	return b.roles(node)
}

// KeepsQuorum reports whether KeepQuorum has been called.
func (b *Board) KeepsQuorum() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.quorum != nil
}

// Claim reserves a node's process for a fault, and records the state that the fault puts it in
// ("down", "paused"). It fails if another fault holds the node, and with ErrQuorum if no quorum
// would be left. A node that could not be part of a quorum anyway never causes ErrQuorum.
func (b *Board) Claim(node string, fault int, state string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if why, kept := b.kept[node]; kept {
		return fmt.Errorf("%s stays down: %s", node, why)
	}
	if b.protected[node] {
		return fmt.Errorf("%s is protected from faults", node)
	}
	before, taken := b.claims[node]
	if taken && b.yields(before, fault) {
		b.marks++
		b.lend(node, claim{fault: fault, state: state})
		return nil
	}
	if taken && before.fault != fault {
		return fmt.Errorf("%s is %s (fault %d)", node, before.state, before.fault)
	}
	if b.claims == nil {
		b.claims = make(map[string]claim)
	}
	b.marks++
	counted := b.quorum != nil && b.quorum.up(node) && b.sound(node)
	b.claims[node] = claim{fault: fault, state: state}
	if !counted || b.holds() {
		return nil
	}
	delete(b.claims, node)
	b.spare(fault, node)
	return fmt.Errorf("claim %s: %w", node, ErrQuorum)
}

// Release ends a fault's claim on a node. It does nothing if the fault does not hold the node.
func (b *Board) Release(node string, fault int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c, taken := b.claims[node]; taken && c.fault == fault {
		delete(b.claims, node)
		if owner, lent := b.lent[node]; lent {
			b.claims[node] = owner
			delete(b.lent, node)
		}
	} else if owner, lent := b.lent[node]; lent && owner.fault == fault {
		delete(b.lent, node)
	}
}

// Impair marks a node that keeps running but cannot count towards a quorum, for example because its
// disk fails or it gets almost no CPU time. Several faults may impair one node. Impair returns
// ErrQuorum if no quorum would be left. The Runner calls Relieve once the fault is healed or
// skipped.
func (b *Board) Impair(node string, fault int) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if slices.Contains(b.impaired[fault], node) {
		return nil
	}
	if b.impaired == nil {
		b.impaired = make(map[int][]string)
	}
	b.marks++
	b.impaired[fault] = append(b.impaired[fault], node)
	if b.holds() {
		return nil
	}
	b.impaired[fault] = b.impaired[fault][:len(b.impaired[fault])-1]
	b.spare(fault, node)
	return fmt.Errorf("impair %s: %w", node, ErrQuorum)
}

// Sever marks the links that a fault cuts, or slows so much that an election may fail. If no quorum
// would be left, it marks none and returns ErrQuorum. The Runner calls Relieve once the fault is
// healed or skipped.
func (b *Board) Sever(links [][2]string, fault int) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.severed == nil {
		b.severed = make(map[int][]link)
	}
	b.marks++
	b.severed[fault] = slices.Clone(links)
	if b.holds() {
		return nil
	}
	delete(b.severed, fault)
	return fmt.Errorf("cut %d links: %w", len(links), ErrQuorum)
}

// Withhold records the links on which a fault holds back all packets.
func (b *Board) Withhold(links [][2]string, fault int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.withheld == nil {
		b.withheld = make(map[int][]link)
	}
	b.withheld[fault] = slices.Clone(links)
}

// Withheld returns the links on which faults hold back all packets, in no particular order.
func (b *Board) Withheld() (links [][2]string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, some := range b.withheld {
		links = append(links, some...)
	}
	return links
}

// Relieve undoes a fault's calls to Impair, Sever and Withhold.
func (b *Board) Relieve(fault int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.impaired, fault)
	delete(b.withheld, fault)
	delete(b.severed, fault)
}

// Undisturbed returns a function that reports whether, ever since this call, no other fault has
// held or impaired a node or severed a link, and no node's data has been damaged. The fault itself
// must make no further claims meanwhile.
func (b *Board) Undisturbed(fault int) func() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	calm, marks := len(b.impaired)+len(b.severed)+len(b.damaged) == 0, b.marks
	for _, c := range b.claims {
		calm = calm && c.fault == fault
	}
	return func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		return calm && b.marks == marks
	}
}

// Spared returns the sorted nodes that were denied to a fault to preserve the quorum, since the
// previous call.
func (b *Board) Spared(fault int) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	nodes := b.spared[fault]
	delete(b.spared, fault)
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

func (b *Board) spare(fault int, node string) {
	if b.spared == nil {
		b.spared = make(map[int][]string)
	}
	b.spared[fault] = append(b.spared[fault], node)
}

// holds reports whether there is a quorum, or none is kept.
func (b *Board) holds() bool {
	return b.quorum == nil || b.quorum.find(b) != nil
}

// Quorum returns a majority of healthy nodes, or nil if there is none or the board keeps none.
func (b *Board) Quorum() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.quorum == nil {
		return nil
	}
	return b.quorum.find(b)
}

// sound reports whether no fault has taken, impaired or damaged a node.
func (b *Board) sound(node string) bool {
	_, taken := b.claims[node]
	for _, nodes := range b.impaired {
		taken = taken || slices.Contains(nodes, node)
	}
	_, damaged := b.damaged[node]
	return !taken && !damaged
}

// cut reports whether a fault has severed the links between two nodes, one way or both.
func (b *Board) cut(one, other string) bool {
	for _, links := range b.severed {
		if slices.Contains(links, link{one, other}) || slices.Contains(links, link{other, one}) {
			return true
		}
	}
	return false
}

// Free reports whether no fault holds the node.
func (b *Board) Free(node string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, taken := b.claims[node]
	_, kept := b.kept[node]
	return !taken && !kept && !b.protected[node]
}

// Busy reports whether a fault holds the node, other than by keeping it down.
func (b *Board) Busy(node string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	c, taken := b.claims[node]
	return taken && c.state != Killed && c.state != "down"
}

// FreeDisk reports whether no fault needs the files of a node that is down.
func (b *Board) FreeDisk(node string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	c, taken := b.claims[node]
	_, kept := b.kept[node]
	return (!taken || c.state == Killed) && !kept && !b.protected[node]
}

// HoldStart locks a node against being started, until release is called. A cluster holds the lock
// while it starts the node, and a fault holds it while the node's disk is unmounted.
func (b *Board) HoldStart(node string) (release func()) {
	b.mu.Lock()
	if b.starts == nil {
		b.starts = make(map[string]*sync.Mutex)
	}
	if b.starts[node] == nil {
		b.starts[node] = new(sync.Mutex)
	}
	start := b.starts[node]
	b.mu.Unlock()
	start.Lock()
	return start.Unlock
}

// Damage marks a node's data as damaged for the rest of the run. nodes is the size of the node's
// role. Damage fails if more than a minority of them would be damaged, since data held by a
// majority must stay intact somewhere. It also fails while one of them is [Changing], and so may
// have no data. It returns ErrQuorum if no quorum would be left.
func (b *Board) Damage(node string, fault, nodes int) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, already := b.damaged[node]; already {
		return nil
	}
	for other, c := range b.claims {
		if c.state == Changing && b.role(other) == b.role(node) {
			return errors.New("a change of membership is in progress, so a majority could lose its data")
		}
	}
	damaged := 0
	for other := range b.damaged {
		if b.role(other) == b.role(node) {
			damaged++
		}
	}
	if limit := (nodes - 1) / 2; damaged >= limit {
		return fmt.Errorf("%d of %d nodes already have damaged data, and at most a minority may", damaged, nodes)
	}
	if b.damaged == nil {
		b.damaged = make(map[string]int)
	}
	b.damaged[node] = fault
	if b.holds() {
		return nil
	}
	delete(b.damaged, node)
	b.spare(fault, node)
	return fmt.Errorf("damage %s: %w", node, ErrQuorum)
}

// Damaged reports whether a node's data was damaged.
func (b *Board) Damaged(node string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, damaged := b.damaged[node]
	return damaged
}

// Refused records that a node exited by itself soon after it was started. That is correct for a
// node with damaged data, which then stays down for the rest of the run.
func (b *Board) Refused(node string) {
	if b.Damaged(node) {
		b.KeepDown(node, refuses)
	}
}

// KeepDown keeps a node down for the rest of the run. No fault can claim it, and it is not started
// again.
func (b *Board) KeepDown(node, why string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.kept == nil {
		b.kept = make(map[string]string)
	}
	b.kept[node] = why
}

// Protect keeps faults from picking or claiming a node for the rest of the run. They may still
// disturb its links.
func (b *Board) Protect(node string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.protected == nil {
		b.protected = make(map[string]bool)
	}
	b.protected[node] = true
}

// Protected reports whether Protect has been called for a node.
func (b *Board) Protected(node string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.protected[node]
}

// Kept returns the reason why a node stays down, or "" if it does not.
func (b *Board) Kept(node string) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.kept[node]
}

// FreeFor reports whether the node is free, or the given fault holds it or may take it over.
func (b *Board) FreeFor(node string, fault int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	c, taken := b.claims[node]
	_, kept := b.kept[node]
	return (!taken || c.fault == fault || b.yields(c, fault)) && !kept && !b.protected[node]
}

// Taken returns the nodes that faults hold, sorted, with their states: "n2 down".
func (b *Board) Taken() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	var list []string
	for node, c := range b.claims {
		list = append(list, node+" "+c.state)
	}
	for node, why := range b.kept {
		list = append(list, node+" down: "+why)
	}
	sort.Strings(list)
	return list
}
