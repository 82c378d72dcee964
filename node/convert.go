//go:build !wasip1

package node

import "rift/node/internal/etcdsnap"

// A Conversion says what FromEtcd or ToEtcd wrote, and what it had to leave out or change.
type Conversion = etcdsnap.Summary

// FromEtcd converts a file of "etcdctl snapshot save" to a new file for Restore.
func FromEtcd(snapshot, backup string) (Conversion, error) { return etcdsnap.Import(snapshot, backup) }

// ToEtcd converts a backup to a new file for "etcdutl snapshot restore".
func ToEtcd(backup, snapshot string) (Conversion, error) { return etcdsnap.Export(backup, snapshot) }
