package backup

import (
	"encoding/json"
	"errors"
	"fmt"

	"rift/node/internal/shard"
)

// VerifySet is like Verify, for the backups of all groups of a sharded deployment, including the
// metadata group. It also returns an error if a shard has moved between the backups, since the set
// may then lack the shard's keys.
func VerifySet(paths []string) ([]Info, error) {
	var all []Info
	var m *shard.Map
	groups := map[string]shard.Ownership{}
	for _, path := range paths {
		about, content, err := verify(path)
		if err != nil {
			return nil, err
		}
		all = append(all, about)
		switch o := content.Shards; {
		case o != nil && groups[o.Group].Group == "":
			groups[o.Group] = *o
		case o != nil:
			return nil, fmt.Errorf("%s is a second backup of group %s", path, o.Group)
		case content.Map == "":
			return nil, fmt.Errorf("%s is not the backup of a group of a sharded deployment; verify it by itself", path)
		case m != nil:
			return nil, fmt.Errorf("%s is a second backup of the metadata group", path)
		default:
			if err := json.Unmarshal([]byte(content.Map), &m); err != nil {
				return nil, fmt.Errorf("%s: read the shard map: %w", path, err)
			}
		}
	}
	return all, checkSet(m, groups)
}

// checkSet returns an error unless the map and the groups are all there, and match.
func checkSet(m *shard.Map, groups map[string]shard.Ownership) error {
	if m == nil {
		return errors.New("the backup of the metadata group is missing")
	}
	var ownerships []shard.Ownership
	for _, name := range m.GroupNames() {
		o, ok := groups[name]
		if !ok {
			return fmt.Errorf("the backup of group %s is missing", name)
		}
		ownerships = append(ownerships, o)
	}
	err := m.Check(ownerships)
	if len(m.Moves) > 0 { // the source may have compacted changes that the target's backup lacks
		err = fmt.Errorf("shard %d was moving", m.Moves[0].Shard)
	}
	if err != nil {
		return fmt.Errorf("the backups do not match: %w; back up all groups again while no shard moves", err)
	}
	return nil
}
