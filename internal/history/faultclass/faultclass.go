// Package faultclass sorts faults into the classes for which a store states its guarantees, such as
// crashes or power failures. They are the columns of a soak's table of guarantees.
package faultclass

import (
	"cmp"
	"encoding/json"
	"math/bits"
	"slices"
	"strings"

	"rift/internal/base/lists"
)

// A Class is a class of faults. Its value is its name in system files and in soak.json.
type Class string

// The classes.
const (
	None       Class = "none"
	Crashes    Class = "crashes" // also pauses, and nodes that are slow or lack resources
	Network    Class = "network"
	Clocks     Class = "clocks"
	Power      Class = "power"
	DiskErrors Class = "disk-errors"
	Damage     Class = "damage"
	Objects    Class = "s3"    // requests to the object store fail
	Admin      Class = "admin" // also the system file's own faults
	Mixed      Class = "mixed" // several of the others together
)

// All lists the classes, the mildest first.
var All = []Class{None, Crashes, Network, Clocks, Power, DiskErrors, Damage, Objects, Admin, Mixed}

// Single lists the classes to which one fault can belong.
var Single = All[1 : len(All)-1]

// Negation precedes a class in the field survives of a system file that promises nothing for it.
const Negation = "not "

// Compare orders classes as [All] does.
func Compare(a, b Class) int { return slices.Index(All, a) - slices.Index(All, b) }

var nouns = map[Class]string{
	None: "no faults", Crashes: "crashes", Network: "network faults", Clocks: "clock skew", Power: "power failures",
	DiskErrors: "disk errors", Damage: "damaged files", Objects: "S3 errors", Admin: "admin operations", Mixed: "mixed faults",
}

// Noun names the class in a sentence, after "with".
func (c Class) Noun() string { return cmp.Or(nouns[c], string(c)) }

// Includes reports whether a guarantee that a milder class violates cannot hold with c either.
// Faults of the storage come with crashes, and nearly every mix has crashes and network faults.
func (c Class) Includes(milder Class) bool {
	switch milder {
	case None:
		return c != None
	case Crashes:
		return c == Power || c == DiskErrors || c == Damage || c == Objects || c == Mixed
	}
	return milder == Network && c == Mixed
}

// A Set holds some of the classes in [Single]. In JSON, it is a list of their names.
type Set uint8

// SetOf returns the set of some classes. It ignores None and Mixed.
func SetOf(classes ...Class) (s Set) {
	for _, c := range classes {
		if i := slices.Index(Single, c); i >= 0 {
			s |= 1 << i
		}
	}
	return s
}

// OfFiles has the classes that can leave a file other than a node wrote it.
var OfFiles = SetOf(Power, DiskErrors, Damage)

// Has reports whether c is in the set.
func (s Set) Has(c Class) bool { return s&SetOf(c) != 0 }

// List returns the classes in the set, the mildest first.
func (s Set) List() (list []Class) {
	for i, c := range Single {
		if s&(1<<i) != 0 {
			list = append(list, c)
		}
	}
	return list
}

// Class returns the one class that stands for the set. What a fault does to stored data shows
// only after a crash, and a failed sync only after a power failure, so those are no mix.
func (s Set) Class() Class {
	if s&(OfFiles|SetOf(Objects)) != 0 {
		s &^= SetOf(Crashes)
	}
	if s.Has(DiskErrors) {
		s &^= SetOf(Power)
	}
	switch bits.OnesCount8(uint8(s)) {
	case 0:
		return None
	case 1:
		return Single[bits.TrailingZeros8(uint8(s))]
	}
	return Mixed
}

// Nouns names the classes in the set, as in "crashes and clock skew".
func (s Set) Nouns() string {
	nouns := lists.Map(s.List(), Class.Noun)
	if last := len(nouns) - 1; last > 0 {
		return strings.Join(nouns[:last], ", ") + " and " + nouns[last]
	}
	return s.Class().Noun()
}

// Widened adds crashes to a set with power failures, which do all that a crash does.
func (s Set) Widened() Set {
	if s.Has(Power) {
		s |= SetOf(Crashes)
	}
	return s
}

// Covers reports whether faults of these classes can do all that those of other can.
func (s Set) Covers(other Set) bool { return other&^s.Widened() == 0 }

// Only returns the largest part of the set whose Class is c, which must be None or be covered.
func (s Set) Only(c Class) Set {
	return SetOf(lists.Filter(s.Widened().List(), func(other Class) bool { return SetOf(c, other).Class() == c })...)
}

// MarshalJSON implements [json.Marshaler].
func (s Set) MarshalJSON() ([]byte, error) { return json.Marshal(append([]Class{}, s.List()...)) }

// UnmarshalJSON implements [json.Unmarshaler].
func (s *Set) UnmarshalJSON(b []byte) error {
	var classes []Class
	err := json.Unmarshal(b, &classes)
	*s = SetOf(classes...)
	return err
}
