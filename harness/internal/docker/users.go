//go:build linux

package docker

import (
	"cmp"
	"context"
	"fmt"

	"rift/harness/internal/host"
	"rift/internal/base/container/containerspec"
)

// The files in which a container's users and groups are.
const (
	usersFile  = "/etc/passwd"
	groupsFile = "/etc/group"
)

// userOf finds the user of a container, which is given as USER or USER:GROUP, by names or numbers,
// or else is the image's. If the image lacks the given user or group, accounts are the files that
// add it.
func (d *Hosts) userOf(ctx context.Context, i builtImage, given string) (owner host.Owner, accounts []containerspec.File, err error) {
	user := cmp.Or(given, i.user)
	if user == "" || user == "root" {
		return host.Owner{}, nil, nil
	}
	users, err := d.readImageFile(ctx, i.name, usersFile)
	if err != nil {
		return owner, nil, fmt.Errorf("user %s: %w", user, err)
	}
	groups, err := d.readImageFile(ctx, i.name, groupsFile)
	if err != nil {
		return owner, nil, fmt.Errorf("user %s: %w", user, err)
	}
	owner, newUsers, newGroups := host.ResolveUser(user, users, groups, containerData)
	if given != "" && newUsers != users {
		accounts = append(accounts, textFile(usersFile, newUsers, host.Owner{}))
	}
	if given != "" && newGroups != groups {
		accounts = append(accounts, textFile(groupsFile, newGroups, host.Owner{}))
	}
	return owner, accounts, nil
}
