package history

import "slices"

// Group returns the group that a node is a member of; empty if the system has no groups, or if the
// node holds no data.
func (t Test) Group(node string) string {
	if role := t.Role(node); slices.Contains(t.Groups, role) {
		return role
	}
	return ""
}

// GroupViews returns the views of a group's members, as if the group were a cluster by itself.
func GroupViews(views []View, group string) []View {
	var members []View
	for _, v := range views {
		if v.Group == group {
			v.Group, v.Internal = "", false
			members = append(members, v)
		}
	}
	return members
}
