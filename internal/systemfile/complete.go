package systemfile

import (
	"fmt"
	"slices"
	"strings"

	"rift/nemesis"
)

// complete fills in the defaults, and reports what does not go together.
func (r *reader) complete(d *document) File {
	f := d.File
	f.Path = r.path
	if f.Name == "" {
		f.Name = defaultName(r.path)
	}
	switch {
	case f.Kubernetes != nil:
		r.kubernetes(&f, d.role)
	case d.compose != "":
		r.services(&f, d)
	default:
		r.roles(&f, d.role)
		r.client(&f)
		for i := range f.Roles {
			r.role(&f, &f.Roles[i])
		}
	}
	r.upgrade(&f)
	r.survives(&f)
	r.durable(&f)
	for _, fault := range f.Faults {
		r.fault(fault)
	}
	r.variables(&f)
	r.misspelt(&f)
	return f
}

// upgrade finds the other version of the nodes that clients talk to.
func (r *reader) upgrade(f *File) {
	i := slices.IndexFunc(f.Roles, func(role Role) bool { return role.Name == f.Clients })
	switch {
	case f.Upgrade == "" || i < 0:
	case f.Roles[i].Program != "":
		f.Upgrade = r.findProgram("upgrade", f.Upgrade)
	case f.Roles[i].Dockerfile != "":
		f.Upgrade = r.findFile("upgrade", f.Upgrade)
	}
}

// roles makes a role without a name of the fields that stand outside of roles, and finds the role
// that clients talk to.
func (r *reader) roles(f *File, only Role) {
	if !r.given("roles") {
		f.Roles = []Role{only}
		if r.given("clients") {
			r.wrong(r.line("clients"), "clients", "%q given, but the file has no roles", f.Clients)
		}
		return
	}
	for _, field := range roleFields {
		if r.given(field.name) {
			r.wrong(r.line(field.name), field.name, "given beside roles; write it into the role that it is about")
		}
	}
	if len(f.Roles) == 0 {
		if !r.unusable["roles"] {
			r.wrong(r.line("roles"), "roles", "no role given")
		}
		return
	}
	names := make([]string, len(f.Roles))
	for i, role := range f.Roles {
		names[i] = role.Name
	}
	if f.Clients == "" {
		f.Clients = names[len(names)-1]
	} else if !slices.Contains(names, f.Clients) {
		r.wrong(r.line("clients"), "clients", "%q given%s", f.Clients, hint(f.Clients, names))
	}
}

// sources are the fields that say what a node runs.
var sources = []string{"program", "image", "dockerfile", "debian"}

// role fills in the defaults of a role.
func (r *reader) role(f *File, role *Role) {
	at := ""
	if role.Name != "" {
		at = "roles." + role.Name
	}
	given := r.only(at, sources)
	if len(given) == 0 {
		r.wrong(r.line(at), at, "nothing to run given; one of these wanted: %s", strings.Join(sources, ", "))
	}
	if role.Program != "" {
		role.Program = r.findProgram(join(at, "program"), role.Program)
	}
	if role.Dockerfile != "" {
		role.Dockerfile = r.findFile(join(at, "dockerfile"), role.Dockerfile)
	}
	if len(role.Debian) > 0 && role.Run.IsZero() && !r.given(join(at, "run")) {
		r.wrong(r.line(join(at, "debian")), join(at, "run"), "missing; an image of Debian packages starts nothing by itself")
	}
	r.ports(f, role, at)
	r.templates(role, join(at, "files"))
	role.defaults()
}

// defaults fills in what is the same for all systems.
func (r *Role) defaults() {
	if r.Nodes == 0 {
		r.Nodes = 3
	}
	if r.Address == "" {
		r.Address = fmt.Sprintf("$IP:%d", r.Ports.Peer)
	}
	if r.Stop == "" {
		r.Stop = "SIGTERM"
	}
}

// only returns which of several fields are given, and reports if there are two.
func (r *reader) only(at string, fields []string) (given []string) {
	for _, name := range fields {
		if r.given(join(at, name)) {
			given = append(given, name)
		}
	}
	slices.SortStableFunc(given, func(a, b string) int { return r.line(join(at, a)) - r.line(join(at, b)) })
	if len(given) > 1 {
		second := join(at, given[1])
		r.wrong(r.line(second), second, "given beside %s; only one of these allowed: %s", given[0], strings.Join(fields, ", "))
	}
	return given
}

// anyUnusable reports whether a field, or one in it, was refused.
func (r *reader) anyUnusable(field string) bool {
	for name := range r.unusable {
		if name == field || strings.HasPrefix(name, field+".") {
			return true
		}
	}
	return false
}

const missingRecovery = "missing; the time in which the system serves again wanted, such as recovery: 30s"

// survives checks the kinds of fault that the system survives.
func (r *reader) survives(f *File) {
	allowed := kinds()
	for _, k := range nemesis.KubernetesKinds {
		allowed = append(allowed, k.Name)
	}
	for _, own := range f.Faults {
		allowed = append(allowed, own.Name)
	}
	for _, kind := range f.Survives {
		if !slices.Contains(allowed, kind) {
			r.wrong(r.line("survives"), "survives", "%q given%s", kind, hint(kind, allowed))
		}
	}
	if f.Recovery > 0 && !r.given("survives") {
		f.Survives = nemesis.Harmless()
	}
	if len(f.Survives) > 0 && !r.given("recovery") {
		r.wrong(r.line("survives"), "recovery", missingRecovery)
	}
}

// durable checks the promise about power failures.
func (r *reader) durable(f *File) {
	if f.Durable == "" || f.Durable == "false" || r.unusable["durable"] {
		return
	}
	line := r.line("durable")
	if !r.given("recovery") && !r.unusable["recovery"] {
		r.wrong(line, "recovery", missingRecovery)
	}
	name, value, depends := strings.Cut(f.Durable, "=")
	if !depends {
		return
	}
	var names []string
	for _, o := range f.Options {
		names = append(names, o.Name)
		if o.Name == name && len(o.Allowed) > 0 && !slices.Contains(o.Allowed, value) {
			r.wrong(line, "durable", "%q given%s", value, hint(value, o.Allowed))
		}
	}
	if !slices.Contains(names, name) {
		r.wrong(line, "durable", "%q given, which is not among the options%s", name, hint(name, names))
	}
}

// fault checks a fault of the system's own.
func (r *reader) fault(f Fault) {
	at := join("faults", f.Name)
	if slices.Contains(kinds(), f.Name) {
		r.wrong(r.line(at), at, "Rift has a fault of this name; another name wanted")
	}
	if f.Inject.IsZero() && !r.given(join(at, "inject")) {
		r.wrong(r.line(at), join(at, "inject"), "missing; a command wanted")
	}
}
