package board

import "slices"

// quorum finds a majority of each role whose nodes are healthy and can reach each other.
type quorum struct {
	nodes func() []string
	up    func(node string) bool
}

// part is the part of a quorum that one role has.
type part struct {
	role    string
	left    []string // nodes that may be chosen
	missing int      // how many of them are needed
}

// find returns the first majority of each role whose nodes are all up, sound and fully connected,
// or nil if there is none. There are at most a few hundred candidates.
func (q quorum) find(b *Board) []string {
	var parts []part
	sizes := make(map[string]int)
	for _, node := range q.nodes() {
		role := b.role(node)
		if sizes[role]++; sizes[role] == 1 {
			parts = append(parts, part{role: role})
		}
		i := slices.IndexFunc(parts, func(p part) bool { return p.role == role })
		if q.up(node) && b.sound(node) {
			parts[i].left = append(parts[i].left, node)
		}
	}
	for i, p := range parts {
		parts[i].missing = sizes[p.role]/2 + 1
	}
	return whole(nil, parts, b.cut)
}

// whole extends chosen until every part has its majority, with no cut link between any two nodes.
func whole(chosen []string, parts []part, cut func(one, other string) bool) []string {
	if len(parts) == 0 {
		return chosen
	}
	p, others := parts[0], parts[1:]
	if p.missing == 0 {
		return whole(chosen, others, cut)
	}
	for i, node := range p.left {
		if len(p.left)-i < p.missing {
			return nil
		}
		if reaches(node, chosen, cut) {
			next := slices.Concat([]part{{p.role, p.left[i+1:], p.missing - 1}}, others)
			if found := whole(append(chosen[:len(chosen):len(chosen)], node), next, cut); found != nil {
				return found
			}
		}
	}
	return nil
}

func reaches(node string, others []string, cut func(one, other string) bool) bool {
	return !slices.ContainsFunc(others, func(other string) bool { return cut(node, other) })
}
