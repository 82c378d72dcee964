package systemfile

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/base/yamlconf"
	"rift/internal/systemfile/builtin"
)

// complete fills in the defaults, and reports fields that contradict each other.
func (r *reader) complete(d *document) File {
	f := d.File
	f.Path = r.Path
	if f.Name == "" {
		f.Name = defaultName(r.Path)
	}
	if r.Has("command") {
		r.command(&f, d.command)
		return f
	}
	r.forbid("", []string{"check"}, "needs command; for a system with nodes, use checks")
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
	r.admin(&f)
	r.operations(&f)
	r.checks(&f)
	r.unusedArguments(&f)
	r.spared(&f)
	r.design(&f)
	r.testTemplates(&f)
	r.vary(&f)
	r.variables(&f)
	r.addImported(&f)
	slices.Sort(f.Warnings)
	f.Warnings = slices.Compact(f.Warnings)
	return f
}

// upgrade resolves the path of the version that the upgrade fault installs.
func (r *reader) upgrade(f *File) {
	i := slices.IndexFunc(f.Roles, func(role Role) bool { return role.Name == f.Clients })
	switch {
	case f.Upgrade == "" || i < 0:
	case f.Roles[i].Program != "":
		f.Upgrade = r.findProgram("upgrade", f.Upgrade)
	case f.Roles[i].Dockerfile != "":
		f.Upgrade = r.FindFile("upgrade", f.Upgrade)
	}
}

// roles turns the top-level node fields into an unnamed role if the file has no roles. Otherwise,
// it determines the role that clients connect to.
func (r *reader) roles(f *File, only Role) {
	if !r.Has("roles") {
		f.Roles = []Role{only}
		if r.Has("clients") {
			r.Errorf("clients", "invalid value %q: the file has no roles", f.Clients)
		}
		return
	}
	r.forbid("", yamlconf.Names(roleFields), "not allowed next to roles; move it into the role that it applies to")
	if len(f.Roles) == 0 {
		if !r.Failed("roles") {
			r.Errorf("roles", "must define at least one role")
		}
		return
	}
	f.Roles = append(lists.Filter(f.Roles, Role.isService), slices.DeleteFunc(f.Roles, Role.isService)...) // the others need it
	names := lists.Map(f.Roles, func(role Role) string { return role.Name })
	if f.Clients == "" {
		f.Clients = names[len(names)-1]
		for _, name := range names {
			if !slices.Contains(f.Design.Witnesses, name) {
				f.Clients = name
			}
		}
	} else if !slices.Contains(names, f.Clients) {
		r.NotOneOf("clients", f.Clients, names)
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
	if at != "" && r.Has(yamlconf.Join(at, "service")) {
		r.service(f, role, at)
		return
	}
	r.forbid(at, []string{"buckets"}, "needs `service: s3`")
	given := r.only(at, sources)
	if len(given) == 0 {
		r.Errorf(at, "nothing to run: set one of %s", strings.Join(sources, ", "))
	}
	if role.Program != "" && r.program != "" && role.Name == f.Clients {
		role.Program = r.program
	} else if role.Program != "" {
		role.Program = r.findProgram(yamlconf.Join(at, "program"), role.Program)
	}
	if role.Dockerfile != "" {
		role.Dockerfile = r.FindFile(yamlconf.Join(at, "dockerfile"), role.Dockerfile)
	}
	if role.Run.Args != nil && role.Run.IsZero() && role.Program == "" {
		r.Errorf(yamlconf.Join(at, "run"), "unexpected empty list: give the image's command, or leave this out for its default")
	}
	if len(role.Debian) > 0 && role.Run.IsZero() && !r.Has(yamlconf.Join(at, "run")) {
		r.ErrorAt(r.Line(yamlconf.Join(at, "debian")), yamlconf.Join(at, "run"), "missing: an image built from Debian packages has no default command")
	}
	if r.only(at, []string{"first", "create"}); role.Create != "" {
		if role.Run.Script == "" {
			r.Errorf(yamlconf.Join(at, "create"), "requires that run is a script, not a list of arguments")
		}
		role.First = Command{Script: "(\n" + role.Create + "\n) || exit\n" + role.Run.Script}
	}
	r.ports(f, role, at)
	r.templates(role, yamlconf.Join(at, "files"))
	role.defaults()
}

// defaults fills in the defaults that do not depend on other fields of the file.
func (r *Role) defaults() {
	r.Nodes = cmp.Or(r.Nodes, 3)
	r.Address = cmp.Or(r.Address, fmt.Sprintf("$IP:%d", r.Ports.Peer))
	r.Stop = cmp.Or(r.Stop, "SIGTERM")
}

// only returns which of several mutually exclusive fields are set, and reports a second one.
func (r *reader) only(at string, fields []string) []string {
	given := lists.Filter(fields, func(name string) bool { return r.Has(yamlconf.Join(at, name)) })
	slices.SortStableFunc(given, func(a, b string) int { return r.Line(yamlconf.Join(at, a)) - r.Line(yamlconf.Join(at, b)) })
	if len(given) > 1 {
		second := yamlconf.Join(at, given[1])
		r.Errorf(second, "conflicts with %s: set only one of %s", given[0], strings.Join(fields, ", "))
	}
	return given
}

// fault checks a custom fault.
func (r *reader) fault(f Fault) {
	at := yamlconf.Join("faults", f.Name)
	if slices.Contains(kinds(), f.Name) {
		r.Errorf(at, "a built-in fault has this name; choose another")
	}
	if f.Inject.IsZero() && !r.Has(yamlconf.Join(at, "inject")) {
		r.ErrorAt(r.Line(at), yamlconf.Join(at, "inject"), "missing: must be a command")
	}
}

// ports determines the ports of a role. Well-known protocols have default ports.
func (r *reader) ports(f *File, role *Role, at string) {
	one, several := yamlconf.Join(at, "port"), yamlconf.Join(at, "ports")
	if r.Has(one) && r.Has(several) {
		r.Errorf(several, "conflicts with port: set only one of them")
	}
	if at != "" && role.SQL != nil && role.SQL.Protocol == "" && !r.FailedWithin(at+".sql") {
		r.ErrorAt(r.Line(at+".sql"), at+".sql.protocol", "missing: must be one of %s", strings.Join(protocols, ", "))
	}
	if role.Ports == (Ports{}) {
		role.Ports = f.Store(role.Name).Protocol().Ports
	}
	role.Ports.Client = cmp.Or(role.Ports.Client, role.Ports.Peer)
	optional := f.HasOwnWorkload() && role.Name != f.Clients || f.Templates == InImages // a worker may have none
	if role.Ports.Client == 0 && !optional && !r.Failed(one) && !r.FailedWithin(several) {
		r.ErrorAt(r.Line(at), one, "missing: must be the TCP port that the nodes listen on, such as port: 8080; for a tool or a test, use command instead")
	}
	role.Ports.Peer = cmp.Or(role.Ports.Peer, role.Ports.Client)
}

// findProgram returns the path of a program. It looks next to the system file and then, if the name
// has no slash, in $PATH. The name "rift" means this program, and rift-NAME the server of a
// ready system.
func (r *reader) findProgram(field, given string) string {
	if self, err := os.Executable(); err == nil && given == "rift" {
		return self
	}
	beside := r.Abs(given)
	info, err := os.Stat(beside)
	if err != nil && !strings.Contains(given, "/") {
		if found, err := exec.LookPath(given); err == nil {
			return found
		}
		if store, ok := strings.CutPrefix(given, "rift-"); ok && IsReady(store) {
			found := builtin.Server(given)
			if found == "" {
				r.Errorf(field, "cannot find %q, which comes with Rift's packages; in a checkout, run `make stores`", given)
			}
			return cmp.Or(found, given)
		}
		r.Errorf(field, "cannot find %q: there is no file %s, and no such program in $PATH", given, beside)
		return given
	}
	switch {
	case err != nil:
		r.Errorf(field, "cannot find %q: there is no file %s; build it first", given, beside)
	case info.IsDir():
		r.Errorf(field, "%q is a directory: must be an executable file", given)
	case info.Mode()&0o111 == 0:
		r.Errorf(field, "%q is not executable; run chmod +x %s", given, beside)
	default:
		if err := CheckScript(beside); err != nil {
			r.Errorf(field, "cannot run %q: %v", given, err)
		}
	}
	return beside
}

// templates reads the templates of a role. A multi-line value is an inline template.
func (r *reader) templates(role *Role, at string) {
	for _, to := range slices.Sorted(maps.Keys(role.Files)) {
		given, field := role.Files[to], yamlconf.Join(at, to)
		if strings.Contains(given, "\n") || r.Failed(field) {
			continue
		}
		path := r.FindFile(field, given)
		if r.Failed(field) {
			continue
		}
		text, err := readText(path)
		if err != nil {
			r.Errorf(field, "%v", err)
		}
		role.Files[to], r.files[field] = string(text), path
	}
}

// forbid reports each of the fields that the mapping at a path has.
func (r *reader) forbid(at string, fields []string, why string) {
	for _, name := range fields {
		if field := yamlconf.Join(at, name); r.Has(field) {
			r.Errorf(field, "%s", why)
		}
	}
}
