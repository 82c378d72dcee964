package main

import (
	"strings"
	"testing"

	"rift/internal/gitsync"
)

func TestConflictsHideSecrets(t *testing.T) {
	log := []gitsync.Conflict{{Key: "a", Value: "plain"}, {Key: "db.token", Value: "hunter2", BinaryValue: []byte("hunter2"), Secret: true}}
	for _, json := range []bool{false, true} {
		var out strings.Builder
		a := app{out: &out, json: json}
		err := a.printConflicts(log, func(c gitsync.Conflict) bool { return c.Secret })
		if got := out.String(); err != nil || !strings.Contains(got, "plain") || strings.Contains(got, "hunter2") || strings.Contains(got, "base64") {
			t.Errorf("%s, %v", got, err)
		}
	}
}
