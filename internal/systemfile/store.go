package systemfile

import (
	"cmp"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
)

// services converts the store in a Docker Compose file, and the services that it depends on, to
// roles. If the files leave something open, it reports which lines to add.
func (r *reader) services(f *File, d *document) {
	decidedByCompose := append([]string{"roles", "run", "first", "create"}, sources...)
	r.forbid("", decidedByCompose, "not allowed with compose: the services are defined in "+d.compose)
	file := d.compose
	if file != r.Path && !filepath.IsAbs(file) {
		file = filepath.Join(filepath.Dir(r.Path), file)
	}
	c := r.compose(file, f.Clients)
	if c == nil {
		return
	}
	if len(r.only("", drivers)) == 0 && !f.HasOwnWorkload() && c.hasTemplates() {
		f.Templates = InImages
	}
	c.whole = f.HasOwnWorkload()
	all := c.groups()
	if len(all) == 0 {
		c.refuse("services", "must define at least one service")
		return
	}
	store, found := c.store(all, f)
	if !found || len(r.only("", drivers)) == 0 && !c.whole && !speak(store, &f.Client) {
		r.ask(c, f, all, store)
		return
	}
	if len(r.only("", drivers)) > 0 || c.whole && (r.Has("operations") || r.Has("templates")) {
		r.client(f)
	}
	r.templates(&d.role, "files")
	if c.running = c.needed(all, store, nil); c.whole {
		c.running = c.inStartOrder(all)
	}
	c.findJobs(store, f.Init.IsZero() && f.Setup.IsZero())
	for _, g := range c.running {
		role := c.composedRole(f, d, g, g.name == store.name)
		if f.Roles = append(f.Roles, role); g.name == store.name {
			f.Clients = role.Name
		}
		f.FixedIPs = append(f.FixedIPs, c.fixedIPs(g, role.Name)...)
	}
	c.notRunning(store)
	f.Given = c.given
	f.Warnings = lists.AddOnce(f.Warnings, c.warnings...)
}

// notRunning warns about the services that are not part of the test.
func (c *composition) notRunning(store group) {
	for _, name := range c.inOrder() {
		switch s := c.project.Services[name]; {
		case c.runs(name):
		case c.isJob(s):
			c.warn("services."+name, "ignored; if the store needs this job, add its command as init: or setup: in the system file")
		default:
			c.warn("services."+name, "ignored: %s does not depend on it", store.name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.project.DisabledServices)) {
		c.warn("services."+name, "ignored: none of its profiles is in $COMPOSE_PROFILES")
	}
}

// composedRole converts a group to a role. The system file's node fields apply to the store only.
func (c *composition) composedRole(f *File, d *document, g group, isStore bool) Role {
	role := c.role(g)
	if isStore {
		c.login(g, role, &f.Client)
		c.r.override(&role, d.role)
		role.After = c.initializers()
	}
	if len(f.Operations)+len(f.Checks) > 0 && (!isStore || !f.Client.Protocol().Queries) {
		c.allowQueries(g, &role)
	}
	if isStore && f.Templates != InImages && role.SQL == nil && role.Redis == nil {
		c.storePorts(f, &role, g)
	}
	role.defaults()
	for i := range role.Each {
		if isStore {
			role.Each[i].Ports, role.Each[i].After = role.Ports, role.After
		}
		role.Each[i].defaults()
	}
	switch {
	case len(c.running) == 1:
		role.rename("")
	case slices.ContainsFunc(Variables, func(v struct{ Name, Doc string }) bool { return v.Name == VariableFor(g.name) && v.Name != "OTHERS" }):
		role.rename(g.name + "-service") // a role has a variable of its name
	}
	return role
}

// allowQueries gives a role the login and the port of its database, if it runs a known one.
func (c *composition) allowQueries(g group, role *Role) {
	var client Client
	if !speak(g, &client) || !client.Protocol().Queries {
		return
	}
	c.login(g, *role, &client)
	port := cmp.Or(settings{g.services[0], role.Node(0)}.port(client.Protocol().Name), known(g).port, client.Protocol().Ports.Client)
	role.SQL, role.Redis, role.Ports = client.SQL, client.Redis, Ports{port, port}
}

// fixedIPs returns the addresses that the file gives the services of a group.
func (c *composition) fixedIPs(g group, role string) (all []FixedIP) {
	for i, s := range g.services {
		for _, network := range slices.Sorted(maps.Keys(s.Networks)) {
			if n := s.Networks[network]; n != nil && n.Ipv4Address != "" {
				all = append(all, FixedIP{IP: n.Ipv4Address, Subnet: subnetOf(c.project.Networks[network], n.Ipv4Address), Role: role, Index: i})
			}
		}
	}
	return all
}

// subnetOf returns the subnet of a network that has an address; empty if the file names none.
func subnetOf(network types.NetworkConfig, address string) string {
	ip, _ := netip.ParseAddr(address) // no subnet contains an invalid one
	for _, pool := range network.Ipam.Config {
		if subnet, err := netip.ParsePrefix(pool.Subnet); err == nil && subnet.Contains(ip) {
			return pool.Subnet
		}
	}
	return ""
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
	if c.r.Has("clients") {
		i := slices.IndexFunc(all, func(g group) bool { return g.has(f.Clients) })
		if i < 0 {
			c.r.NotOneOf("clients", f.Clients, groupNames(all))
			return group{}, false
		}
		return all[i], true
	}
	if len(all) == 1 {
		return all[0], true
	}
	if f.Templates == InImages { // no client connects to it
		order := c.inStartOrder(all)
		return order[len(order)-1], true
	}
	if c.whole {
		applications := slices.DeleteFunc(slices.Clone(all), isBackground)
		if len(applications) != 1 {
			return group{}, false
		}
		return applications[0], true
	}
	stores := lists.Filter(all, func(g group) bool { return known(g).protocol != "" })
	if len(stores) > 1 {
		stores = slices.DeleteFunc(stores, func(g group) bool { return known(g).variant })
	}
	if len(stores) != 1 {
		return group{}, false
	}
	return stores[0], true
}

// isBackground reports whether a group is a known store, or has no port for users to connect to.
func isBackground(g group) bool { return known(g).protocol != "" || len(targets(g.services[0])) == 0 }

func groupNames(all []group) []string {
	return lists.Map(all, func(g group) string { return g.name })
}

// override applies the system file's node fields to the store.
func (r *reader) override(role *Role, with Role) {
	for i := range role.Each {
		r.override(&role.Each[i], with)
	}
	if with.Nodes > 0 {
		if len(role.Each) > 0 {
			r.Errorf("nodes", "not allowed, since the Compose file has one service per node")
		}
		role.Nodes = with.Nodes
	}
	maps.Copy(role.Env, with.Env)
	maps.Copy(role.Files, with.Files)
	role.Volumes = append(role.Volumes, with.Volumes...)
	role.User, role.Stop = cmp.Or(with.User, role.User), cmp.Or(with.Stop, role.Stop)
	role.Address, role.View = cmp.Or(with.Address, role.Address), cmp.Or(with.View, role.View)
	if !with.Ready.IsZero() {
		role.Ready = with.Ready
	}
	if with.Ports.Client > 0 {
		role.Ports = with.Ports
	}
}

// sentinelPort is where Redis Sentinel listens.
const sentinelPort = 26379

// storePorts determines the client port. In order of preference, it is the one in the system file,
// the one in the server's settings, the protocol's default, or the service's only port. If the
// service lists no port, the image must expose one.
func (c *composition) storePorts(f *File, role *Role, store group) {
	r, all := c.r, targets(store.services[0])
	if r.Has("port") || r.Has("ports") {
		r.ports(f, role, "")
		return
	}
	protocol, image := f.Client.Protocol().Name, known(store)
	if image.protocol != protocol {
		image = knownImage{}
	}
	told := func(i int) uint16 {
		return cmp.Or(settings{store.services[i], role.Node(i)}.port(protocol), image.port)
	}
	ports := f.Client.Protocol().Ports
	switch {
	case told(0) > 0:
		ports = Ports{told(0), told(0)}
	case len(all) == 1 && (ports.Client == 0 || protocol == "redis" && all[0] == sentinelPort):
		ports = Ports{all[0], all[0]}
	case ports.Client == 0 && len(all) > 1:
		r.ErrorAt(1, "port", "missing: must be the TCP port on which %s serves clients; its service lists %v", store.name, all)
	}
	for i, s := range store.services {
		if port := told(i); port > 0 && port != ports.Client {
			c.refuse("services."+s.Name, "listens on port %d, but %s on %d; all nodes must use the same port (each has its own address)",
				port, store.services[0].Name, ports.Client)
		}
	}
	role.Ports = ports
}

// ask reports what a Compose file leaves open, and the lines to add to a system file.
func (r *reader) ask(c *composition, f *File, all []group, store group) {
	if r.Failed("clients") || r.FailedWithin("client") {
		return
	}
	if c.whole {
		r.ErrorAt(r.Line("compose"), "clients", "missing: must be the service that clients connect to, one of %s", strings.Join(groupNames(all), ", "))
		return
	}
	var missing, lines []string
	if c.path == r.Path {
		lines = append(lines, "compose: "+filepath.Base(c.path))
	}
	if store.name == "" {
		store = likely(all)
		others := slices.DeleteFunc(groupNames(all), func(n string) bool { return n == store.name })
		missing = append(missing, "which service is the store")
		lines = append(lines, "clients: "+store.name+"  # or "+strings.Join(others, ", "))
	}
	if len(r.only("", drivers)) == 0 && known(store).protocol == "" {
		missing = append(missing, "how clients talk to it")
		if !r.Has("port") && !r.Has("ports") && len(targets(store.services[0])) != 1 {
			lines = append(lines, "port: 8080")
		}
		lines = append(lines, "http:  # or client: PROGRAM, sql: postgres, sql: mysql, redis: {}, etcd: {}",
			"  read: GET /key/$KEY", "  write: {put: /key/$KEY, body: $VALUE}")
	}
	what, to := c.path, "add this to "+r.Path
	if c.path == r.Path {
		r.incomplete = true
		example := filepath.Join(filepath.Dir(c.path), "store.yaml")
		what, to = "the file", "run `rift init`, or put this in a system file such as "+example+" and run that"
	}
	r.ErrorAt(r.Line("compose"), "", "%s does not say %s; %s:\n\n    %s\n", what, strings.Join(missing, " or "), to, strings.Join(lines, "\n    "))
}

// likely guesses which group is the store. In order of weight, it prefers a known image, volumes,
// being a dependency of others, and a locally built image.
func likely(all []group) group {
	score := func(g group) (n int) {
		if known(g).protocol != "" {
			n += 8
		}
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

// A Service is a candidate for the store in a Docker Compose file.
type Service struct {
	Name   string
	Nodes  []string // the services that are its nodes
	Ports  []uint16 // TCP ports that the file names
	Client string   // the protocol, if the image is one that Rift knows: postgres, mysql, redis or etcd
	Built  bool     // whether the file builds its image
}

// Services returns the candidates for the store in a Docker Compose file, the most likely first.
func Services(path string) (all []Service, err error) {
	r := newReader(path)
	c := r.compose(path, "")
	if c == nil {
		return nil, usage.Wrap(r.Err())
	}
	groups := c.groups()
	if len(groups) == 0 {
		return nil, nil
	}
	first, found := c.store(groups, new(File))
	if !found {
		first = likely(groups)
	}
	for _, g := range groups {
		s := Service{Name: g.name, Ports: targets(g.services[0]), Client: known(g).protocol, Built: g.services[0].Build != nil}
		for _, node := range g.services {
			s.Nodes = append(s.Nodes, node.Name)
		}
		if g.name == first.name {
			all = append([]Service{s}, all...)
		} else {
			all = append(all, s)
		}
	}
	return all, nil
}
