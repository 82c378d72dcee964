package api

import (
	"strconv"

	"rift/node/internal/kv"
)

// parseID reads the id of a session or lease: 16 hexadecimal digits, not all 0.
func parseID(name, given string) (uint64, error) {
	id, err := strconv.ParseUint(given, 16, 64)
	if err != nil || len(given) != 16 || id == 0 {
		return 0, kv.Definite(kv.CodeBadRequest, "%s: %q is not 16 hexadecimal digits, as the cluster gave them", name, given)
	}
	return id, nil
}
