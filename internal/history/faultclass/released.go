package faultclass

import (
	"cmp"
	"slices"

	"rift/internal/base/lists"
)

// released has the kinds of fault that existed before runs recorded their classes. It is frozen:
// new kinds need no entry.
var released = map[Class][]string{
	Crashes: {
		"kill", "restart", "crash-loop", "kill-snapshot", "leader-kill", "pause", "freeze", "hold-thread", "cpu", "memory", "files", "disk-slow",
		"evict", "delete-pod", "drain", "lose-node", "stop-operator",
	},
	Network:    {"partition", "delay", "loss", "duplicate", "reorder", "corrupt", "bandwidth", "hold-traffic", "close-connections"},
	Clocks:     {"clock"},
	Power:      {"power"},
	DiskErrors: {"disk-error", "disk-full"},
	Damage:     {"bit-flip", "truncate", "bad-write", "wipe"},
}

// OfReleased returns the class of a kind of fault in the records of release 965c0b0b or earlier.
func OfReleased(kind string) Class {
	return cmp.Or(lists.First(Single, func(c Class) bool { return slices.Contains(released[c], kind) }), Admin)
}
