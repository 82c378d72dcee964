package state

import (
	"rift/node/internal/command"
	"rift/node/internal/kv"
)

// shown is an item as clients see it.
func (it *item) shown(key string) kv.Item {
	shown := it.outlined(key)
	shown.Value, shown.Encoding = kv.TextOf(it.value.String())
	return shown
}

// outlined is an item as clients see it who do not want the value.
func (it *item) outlined(key string) kv.Item {
	shown := kv.Item{ContentType: it.contentType, Revision: it.modified(), Created: it.created, Version: it.version, Lease: it.leaseID()}
	shown.Key, shown.KeyEncoding = kv.TextOf(key)
	return shown
}

// leaseID returns the id of the item's lease as clients know it, or "" if it has none.
func (it *item) leaseID() string {
	if it.lease == 0 {
		return ""
	}
	return command.FormatID(it.lease)
}
