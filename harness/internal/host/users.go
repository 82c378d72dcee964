package host

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// firstUser is the first ID to try for a user that an image lacks.
const firstUser = 1000

// ResolveUser returns the numbers of USER or USER:GROUP, and the files of users and groups with the
// lines that they lack for them. A pair of numbers needs none. A new user gets the given home.
func ResolveUser(spec, users, groups, home string) (owner Owner, newUsers, newGroups string) {
	newUsers, newGroups = users, groups
	free := firstUser
	for hasNumber(users, free) || hasNumber(groups, free) {
		free++
	}
	name, group, paired := strings.Cut(spec, ":")
	owner, known := findUser(users, name)
	uid, named := strconv.Atoi(name)
	if named != nil {
		uid = free
	}
	if !known {
		owner = Owner{UID: uid, GID: uid}
	}
	if paired {
		var found bool
		if owner.GID, found = findGroup(groups, group); !found {
			owner.GID, newGroups = free, whole(groups)+fmt.Sprintf("%s:x:%d:\n", group, free)
		}
	} else if !known {
		newGroups = whole(groups) + fmt.Sprintf("%s:x:%d:\n", name, uid)
	}
	if !known && (named != nil || !paired) {
		newUsers = whole(users) + fmt.Sprintf("%s:x:%d:%d::%s:/bin/sh\n", name, owner.UID, owner.GID, home)
	}
	return owner, newUsers, newGroups
}

// findGroup returns the number of a group, which may be given as one.
func findGroup(groups, name string) (gid int, ok bool) {
	number := name
	for line := range strings.Lines(groups) {
		if f := strings.Split(strings.TrimSpace(line), ":"); len(f) > 2 && f[0] == name {
			number = f[2]
		}
	}
	gid, err := strconv.Atoi(number)
	return gid, err == nil
}

// whole returns text with a final newline, unless it is empty.
func whole(text string) string {
	if text != "" && !strings.HasSuffix(text, "\n") {
		return text + "\n"
	}
	return text
}

// findUser looks a user up, by name or number, in the text of a users file.
func findUser(users, name string) (Owner, bool) {
	for line := range strings.Lines(users) {
		f := strings.Split(strings.TrimSpace(line), ":")
		if len(f) < 4 || f[0] != name && f[2] != name {
			continue
		}
		uid, wrongUID := strconv.Atoi(f[2])
		gid, wrongGID := strconv.Atoi(f[3])
		return Owner{UID: uid, GID: gid}, errors.Join(wrongUID, wrongGID) == nil
	}
	return Owner{}, false
}

// hasNumber reports whether a file of users or groups has a number.
func hasNumber(text string, number int) bool {
	for line := range strings.Lines(text) {
		if f := strings.Split(strings.TrimSpace(line), ":"); len(f) > 2 && f[2] == strconv.Itoa(number) {
			return true
		}
	}
	return false
}
