package etcdapi

import (
	"math"

	"rift/node/internal/command"
)

// toEtcd returns etcd's number for one of the node's revisions.
func toEtcd(revision uint64) int64 { return int64(revision) + 1 }

// fromEtcd is the inverse of toEtcd. It returns 0 for all numbers below 2.
func fromEtcd(revision int64) uint64 { return uint64(max(revision, 1) - 1) }

// boundsOf translates inclusive bounds on a key's revision. On both sides, 0 means no bound.
func boundsOf(low, high int64) (uint64, uint64) {
	if high != 0 && fromEtcd(high) == 0 {
		return math.MaxUint64, 0 // no key is that old
	}
	return fromEtcd(low), fromEtcd(high)
}

// compareCount translates the comparison of a number that is never negative with n.
func compareCount(is command.Relation, n int64) (command.Relation, uint64) {
	switch {
	case n >= 0:
		return is, uint64(n)
	case is == command.RelationEqual || is == command.RelationLess:
		return command.RelationLess, 0 // never
	}
	return command.RelationLess, math.MaxUint64 // always
}

// compareRevision translates the comparison of a key's revision with n. A missing key has revision
// 0 on both sides, and no key has etcd's revision 1.
func compareRevision(is command.Relation, n int64) (command.Relation, uint64) {
	switch {
	case n < 1:
		return compareCount(is, n)
	case n > 1 || is == command.RelationGreater:
		return is, fromEtcd(n)
	case is == command.RelationLess:
		return command.RelationEqual, 0
	}
	return compareCount(is, -1)
}
