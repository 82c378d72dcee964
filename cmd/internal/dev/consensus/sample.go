package main

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// The halves into which the mutants are divided.
const (
	development = "development"
	sealed      = "sealed"
)

// halfOf returns the half of a mutant. One that both servers share is in the same half for both.
func halfOf(id string) string {
	if sha256.Sum256([]byte("half " + id))[0]%2 == 0 {
		return development
	}
	return sealed
}

// sample returns the mutants of a half, in an order that depends on the salt.
func sample(servers []*server, half, salt string) (mutants []mutant) {
	for _, s := range servers {
		for _, m := range s.mutants {
			if halfOf(m.ID) == half {
				mutants = append(mutants, m)
			}
		}
	}
	rank := func(m mutant) string {
		hash := sha256.Sum256(fmt.Appendln(nil, salt, m.server.name, m.ID))
		return string(hash[:])
	}
	slices.SortFunc(mutants, func(a, b mutant) int { return strings.Compare(rank(a), rank(b)) })
	return mutants
}

// named returns the mutants with some IDs.
func named(mutants []mutant, ids []string) ([]mutant, error) {
	for _, id := range ids {
		if !slices.ContainsFunc(mutants, func(m mutant) bool { return m.ID == id }) {
			return nil, fmt.Errorf("invalid mutant %q: must be an ID of the development half", id)
		}
	}
	return slices.DeleteFunc(slices.Clone(mutants), func(m mutant) bool { return !slices.Contains(ids, m.ID) }), nil
}

// idsIn returns the IDs of those mutants that are in a server.
func idsIn(s *server, mutants []mutant) (ids []string) {
	for _, m := range mutants {
		if m.server == s {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// without returns the IDs that are not among others.
func without(ids []string, others ...string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return slices.Contains(others, id) })
}
