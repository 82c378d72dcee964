package shard

import (
	"fmt"
	"slices"
)

// Check returns an error unless the groups own what the map says, as they do at any one moment.
// They may not if they were restored from backups between which a shard has moved. The ownerships
// are in the order of m.Groups.
func (m *Map) Check(ownerships []Ownership) error {
	transfers := map[string]Transfer{}
	for i, o := range ownerships {
		x := o.Transfer
		listed := slices.ContainsFunc(m.Moves, func(v Move) bool { return v.ID == x.Move.ID })
		switch name := m.Groups[i].Name; {
		case o.Group != name:
			return fmt.Errorf("group %s has the data of group %s", name, o.Group)
		case x.Move.ID > m.Version || x.Phase.Active() && !listed:
			return fmt.Errorf("group %s took part in a move of shard %d that version %d of the map does not list", name, x.Move.Shard, m.Version)
		}
		transfers[o.Group] = x
	}
	for _, s := range m.Shards {
		owner := s.Group
		if v, moving := m.MoveOf(s.ID); moving {
			owner = v.owner(transfers[v.Source], transfers[v.Target])
		}
		for _, o := range ownerships {
			_, refused := o.At(s.Span, Now)
			switch {
			case o.Group == owner && refused != nil:
				return fmt.Errorf("group %s lacks keys of its shard %d", o.Group, s.ID)
			case o.Group != owner && o.Overlaps(s.Span):
				return fmt.Errorf("group %s owns keys of shard %d, which is not its shard", o.Group, s.ID)
			}
		}
	}
	return nil
}

// owner returns the group that must own a moving shard, given the transfers of both groups. It
// returns "" during the handover.
func (v Move) owner(source, target Transfer) string {
	switch {
	case source.Move.ID != v.ID || source.Phase == Cancelled:
		return v.Source
	case source.Phase == Frozen && (target.Move.ID != v.ID || target.Phase == Receiving):
		return ""
	}
	return v.Target
}
