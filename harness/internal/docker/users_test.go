//go:build linux

package docker

import (
	"testing"

	"rift/harness/internal/host"
)

func TestFindUser(t *testing.T) {
	const users = "root:x:0:0:root:/root:/bin/sh\npostgres:x:101:104::/var/lib/postgresql:/bin/bash\nbroken\n"
	for name, want := range map[string]host.Owner{"postgres": {UID: 101, GID: 104}, "101": {UID: 101, GID: 104}} {
		if got, ok := findUser(users, name); !ok || got != want {
			t.Errorf("%s is %+v, %t", name, got, ok)
		}
	}
	if _, ok := findUser(users, "mysql"); ok {
		t.Error("mysql is found")
	}
	if !hasNumber(users, 101) || hasNumber(users, 1000) {
		t.Error("the numbers of users are wrong")
	}
}
