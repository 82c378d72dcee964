package etcdsnap

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/authpb"
	"golang.org/x/crypto/bcrypt"

	"rift/node/auth"
)

var permissionTypes = map[auth.Access]authpb.Permission_Type{
	auth.Read: authpb.Permission_READ, auth.Write: authpb.Permission_WRITE, auth.ReadWrite: authpb.Permission_READWRITE,
}

// addPolicy writes the users and roles. A role that mentions {user} becomes a role for each user
// who has it.
func (out *exporter) addPolicy(p *auth.Policy) {
	if out.AuthEnabled = p.Enabled; p.Enabled {
		out.db.put(authBucket, []byte(authEnabledKey), []byte{1})
	}
	out.db.put(authBucket, []byte(authRevisionKey), binary.BigEndian.AppendUint64(nil, p.Revision))
	out.db.putMessage(roleBucket, []byte(auth.Root), &authpb.Role{Name: []byte(auth.Root)})
	for _, name := range slices.Sorted(maps.Keys(p.Roles)) {
		if mentionsUser(p.Roles[name]) {
			out.warn("role %q mentions %s: each of its users gets a role %q instead", name, userWord, name+".USER")
		} else if name != auth.Root {
			out.addRole(name, p.Roles[name], "")
		}
	}
	taken := maps.Clone(p.Roles)
	for _, user := range slices.Sorted(maps.Keys(p.Users)) {
		var granted []string
		for _, name := range p.Users[user].Roles {
			if role := p.Roles[name]; mentionsUser(role) {
				name = unusedName(name+"."+user, taken)
				taken[name] = role
				out.addRole(name, role, user)
			}
			granted = append(granted, name)
		}
		out.addUser(user, p.Users[user].Hash, granted)
	}
}

func mentionsUser(role auth.Role) bool {
	mentions := func(key *string) bool { return key != nil && strings.Contains(*key, userWord) }
	return slices.ContainsFunc(role.Permissions, func(p auth.Permission) bool {
		return mentions(p.Key) || mentions(p.Prefix) || mentions(p.From) || mentions(p.To)
	})
}

func unusedName(name string, roles map[string]auth.Role) string {
	if _, taken := roles[name]; taken {
		return unusedName(name+"_", roles)
	}
	return name
}

func (out *exporter) addUser(name string, hash []byte, roles []string) {
	slices.Sort(roles) // etcd uses binary search
	user := &authpb.User{Name: []byte(name), Password: hash, Roles: roles, Options: &authpb.UserAddOptions{}}
	if _, err := bcrypt.Cost(hash); err != nil {
		user.Password, user.Options.NoPassword = nil, true
	}
	out.db.putMessage(userBucket, user.Name, user)
	out.Users++
}

// addRole writes a role, with user in place of {user}.
func (out *exporter) addRole(name string, role auth.Role, user string) {
	stored := &authpb.Role{Name: []byte(name)}
	for _, p := range role.Permissions {
		from, to, ok := exportRange(p, user)
		if !ok {
			continue
		}
		stored.KeyPermission = append(stored.KeyPermission, &authpb.Permission{
			PermType: permissionTypes[p.Access], Key: []byte(from), RangeEnd: []byte(to),
		})
	}
	// etcd uses binary search
	slices.SortStableFunc(stored.KeyPermission, func(a, b *authpb.Permission) int { return bytes.Compare(a.Key, b.Key) })
	out.db.putMessage(roleBucket, stored.Name, stored)
	out.Roles++
}

// exportRange returns the keys of a permission in etcd's notation, and whether there are any.
func exportRange(p auth.Permission, user string) (from, to string, ok bool) {
	fill := func(key *string) string { return strings.ReplaceAll(*key, userWord, user) }
	switch {
	case p.Key != nil:
		return fill(p.Key), "", *p.Key != ""
	case p.Endless():
		from = fill(p.From)
	case p.Prefix != nil:
		from, to = fill(p.Prefix), auth.PrefixEnd(fill(p.Prefix))
	default:
		from, to = fill(p.From), fill(p.To)
	}
	from = cmp.Or(from, noEnd)
	return from, cmp.Or(to, noEnd), to == "" || from < to
}
