package systemfile

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// services makes the roles of a Docker Compose file: the store and what it depends on. What the
// file does not tell it reports with the lines to add.
func (r *reader) services(f *File, d *document) {
	for _, name := range append([]string{"roles", "run", "first"}, sources...) {
		if r.given(name) {
			r.wrong(r.line(name), name, "given beside compose; the services are in %s", d.compose)
		}
	}
	file := d.compose
	if file != r.path && !filepath.IsAbs(file) {
		file = filepath.Join(filepath.Dir(r.path), file)
	}
	c := r.compose(file)
	if c == nil {
		return
	}
	all := c.groups()
	if len(all) == 0 {
		c.refuse("services", "no service given")
		return
	}
	store, found := c.store(all, f)
	if !found || len(r.only("", drivers)) == 0 && !known(store, &f.Client) {
		r.ask(c, f, all, store)
		return
	}
	if len(r.only("", drivers)) > 0 {
		r.client(f)
		login(store, &f.Client)
	}
	r.templates(&d.role, "files")
	used := needed(all, store, nil)
	for _, g := range used {
		f.Roles = append(f.Roles, c.composedRole(f, d, g, g.name == store.name))
	}
	f.Clients = store.name
	if len(used) == 1 {
		f.Clients = ""
		f.Roles[0].rename("")
	}
	for _, g := range all {
		if !slices.ContainsFunc(used, func(u group) bool { return u.name == g.name }) {
			c.warn("services."+g.services[0].Name, "left out, since %s does not depend on it", store.name)
		}
	}
	f.Warnings = c.warnings
}

// composedRole makes a role of a group. What the system's file says of nodes is about the store.
func (c *composition) composedRole(f *File, d *document, g group, isStore bool) Role {
	role := c.role(g)
	if isStore {
		c.r.override(&role, d.role)
		c.storePorts(f, &role, g)
	}
	role.defaults()
	for i := range role.Each {
		role.Each[i].Ports, role.Each[i].Address = role.Ports, role.Address
	}
	return role
}

// rename gives a role and its nodes another name.
func (r *Role) rename(name string) {
	r.Name = name
	for i := range r.Each {
		r.Each[i].Name = name
	}
}

// store finds the group that clients talk to: the one that is named, the only one, or the only one
// that runs a well-known store.
func (c *composition) store(all []group, f *File) (group, bool) {
	if c.r.given("clients") {
		i := slices.IndexFunc(all, func(g group) bool { return g.has(f.Clients) })
		if i < 0 {
			c.r.wrong(c.r.line("clients"), "clients", "%q given%s", f.Clients, hint(f.Clients, groupNames(all)))
			return group{}, false
		}
		return all[i], true
	}
	if len(all) == 1 {
		return all[0], true
	}
	var stores []group
	for _, g := range all {
		if known(g, new(Client)) {
			stores = append(stores, g)
		}
	}
	if len(stores) != 1 {
		return group{}, false
	}
	return stores[0], true
}

func groupNames(all []group) (names []string) {
	for _, g := range all {
		names = append(names, g.name)
	}
	return names
}

// override has the fields that stand outside of the services apply to the store.
func (r *reader) override(role *Role, with Role) {
	for i := range role.Each {
		r.override(&role.Each[i], with)
	}
	if with.Nodes > 0 {
		if len(role.Each) > 0 {
			r.wrong(r.line("nodes"), "nodes", "given, but the Compose file has a service for each node")
		}
		role.Nodes = with.Nodes
	}
	for name, v := range with.Env {
		role.Env[name] = v
	}
	for name, v := range with.Files {
		role.Files[name] = v
	}
	role.Volumes = append(role.Volumes, with.Volumes...)
	for from, to := range map[*string]*string{&with.User: &role.User, &with.Stop: &role.Stop, &with.Address: &role.Address, &with.View: &role.View} {
		if *from != "" {
			*to = *from
		}
	}
	if !with.Ready.IsZero() {
		role.Ready = with.Ready
	}
	if with.Ports.Client > 0 {
		role.Ports = with.Ports
	}
}

// storePorts finds the port for clients: the one that is given, that of the protocol, or the only
// one of the service.
func (c *composition) storePorts(f *File, role *Role, store group) {
	r, all := c.r, targets(store.services[0])
	if r.given("port") || r.given("ports") {
		r.ports(f, role, "")
		return
	}
	if role.Ports = wellKnownPorts(f.Client); role.Ports.Client > 0 {
		return
	}
	if len(all) != 1 {
		r.wrong(1, "port", "missing; the TCP port on which %s serves clients wanted; its service names %v", store.name, all)
		return
	}
	role.Ports = Ports{all[0], all[0]}
}

// ask reports what a Compose file does not tell, with the lines that would.
func (r *reader) ask(c *composition, f *File, all []group, store group) {
	if r.unusable["clients"] || r.anyUnusable("client") {
		return
	}
	var missing, lines []string
	if c.path == r.path {
		lines = append(lines, "compose: "+filepath.Base(c.path))
	}
	if store.name == "" {
		store = likely(all)
		others := slices.DeleteFunc(groupNames(all), func(n string) bool { return n == store.name })
		missing = append(missing, "which service is the store")
		lines = append(lines, "clients: "+store.name+"  # or "+strings.Join(others, ", "))
	}
	if len(r.only("", drivers)) == 0 && !known(store, &f.Client) {
		missing = append(missing, "how clients talk to it")
		if !r.given("port") && !r.given("ports") && len(targets(store.services[0])) != 1 {
			lines = append(lines, "port: 8080")
		}
		lines = append(lines, "http:  # or client: PROGRAM, sql: postgres, sql: mysql, redis: {}, etcd: {}",
			"  read: GET /key/$KEY", "  write: {put: /key/$KEY, body: $VALUE}")
	}
	what, to := c.path, "add to "+r.path
	if c.path == r.path {
		what, to = "it", "write a file such as "+filepath.Join(filepath.Dir(c.path), "store.yaml")+" and run that, or "+askInit
	}
	r.wrong(r.line("compose"), "", "%s does not tell %s; %s:\n\n    %s\n", what, strings.Join(missing, " and "), to, strings.Join(lines, "\n    "))
}

// likely returns the group that is most likely the store: what keeps data, and what others depend
// on; of several, what people build themselves.
func likely(all []group) group {
	score := func(g group) (n int) {
		if len(g.services[0].Volumes) > 0 {
			n += 4
		}
		if slices.ContainsFunc(all, func(other group) bool {
			return slices.ContainsFunc(other.services, func(s types.ServiceConfig) bool { return slices.ContainsFunc(s.GetDependencies(), g.has) })
		}) {
			n += 2
		}
		if g.services[0].Build != nil {
			n++
		}
		return n
	}
	return slices.MaxFunc(all, func(a, b group) int { return score(a) - score(b) })
}
