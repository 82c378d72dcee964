package host

import (
	"fmt"
	"testing"
)

func TestFindUser(t *testing.T) {
	const users = "root:x:0:0:root:/root:/bin/sh\npostgres:x:101:104::/var/lib/postgresql:/bin/bash\nbroken\n"
	for name, want := range map[string]Owner{"postgres": {UID: 101, GID: 104}, "101": {UID: 101, GID: 104}} {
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

func TestUsersWithGroups(t *testing.T) {
	const users, groups = "app:x:101:104::/:/bin/sh\n", "app:x:104:\nstaff:x:50:\n"
	for spec, want := range map[string]string{
		"999:999":   "{999 999}",
		"app:staff": "{101 50}",
		"101:0":     "{101 0}",
		"app:new":   "{101 1000}new:x:1000:\n",
		"new:staff": "{1000 50}new:x:1000:50::/data:/bin/sh\n",
		"999":       "{999 999}999:x:999:999::/data:/bin/sh\n999:x:999:\n",
	} {
		owner, newUsers, newGroups := ResolveUser(spec, users, groups, "/data")
		if got := fmt.Sprint(owner) + newUsers[len(users):] + newGroups[len(groups):]; got != want {
			t.Errorf("%s: got %q, want %q", spec, got, want)
		}
	}
}
