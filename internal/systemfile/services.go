package systemfile

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"rift/internal/base/container/containerspec"
	"rift/internal/base/lists"
)

// service converts one service to a role.
func (c *composition) service(s types.ServiceConfig) Role {
	c.warnIgnored(s)
	r := Role{
		Nodes: replicas(s), Image: s.Image, Platform: s.Platform, User: s.User, Stop: "SIGTERM",
		Env: make(map[string]string), Files: make(map[string]string),
		Run: Command{Args: literal(s.Command)}, Names: c.names(s), Ready: ready(s.HealthCheck), Container: c.options(s),
	}
	if r.Nodes == 0 {
		c.refuse("services."+s.Name, "invalid number of replicas 0: must be at least 1")
	}
	if s.StopSignal != "" {
		r.Stop = "SIG" + strings.TrimPrefix(strings.ToUpper(s.StopSignal), "SIG")
	}
	// An empty entrypoint removes the image's, so that the command begins with the program.
	if all := slices.Concat(s.Entrypoint, s.Command); s.Entrypoint != nil && len(all) > 0 {
		r.Entrypoint, r.Run.Args = all[0], literal(all[1:])
	}
	for name, v := range s.Environment {
		if v != nil {
			r.Env[name] = escape(*v)
		}
	}
	if all := targets(s); len(all) > 0 {
		r.Ports = Ports{Client: all[0], Peer: all[0]}
	}
	c.build(&r, s)
	c.noteEnvironment(s)
	return r
}

// replicas is the number of nodes of a service.
func replicas(s types.ServiceConfig) int {
	switch {
	case s.Scale != nil:
		return *s.Scale
	case s.Deploy != nil && s.Deploy.Replicas != nil:
		return *s.Deploy.Replicas
	}
	return 1
}

// escape protects a string from [Expand].
func escape(text string) string { return strings.ReplaceAll(text, "$", "$$") }

func literal(args []string) []string {
	return lists.Map(args, escape)
}

// names returns the host names under which other services find one.
func (c *composition) names(s types.ServiceConfig) (unique []string) {
	all := []string{s.Name, s.ContainerName, s.Hostname}
	if s.Hostname != "" && s.DomainName != "" {
		all = append(all, s.Hostname+"."+s.DomainName)
	}
	for _, network := range slices.Sorted(maps.Keys(s.Networks)) {
		if n := s.Networks[network]; n != nil {
			all = append(all, n.Aliases...)
		}
	}
	for _, other := range c.inOrder() {
		for _, link := range c.project.Services[other].Links {
			if name, alias, _ := strings.Cut(link, ":"); name == s.Name {
				all = append(all, alias)
			}
		}
	}
	for _, name := range all {
		if name != "" && !slices.Contains(unique, name) {
			unique = append(unique, name)
		}
	}
	return unique
}

// options returns the settings of a service's containers.
func (c *composition) options(s types.ServiceConfig) containerspec.Options {
	at := "services." + s.Name
	o := containerspec.Options{
		Hostname: s.Hostname, Domain: s.DomainName, WorkDir: s.WorkingDir, Init: s.Init != nil && *s.Init, Stdin: s.StdinOpen,
		Restart: restartPolicy(s) != "", CapAdd: s.CapAdd, CapDrop: s.CapDrop, GroupAdd: s.GroupAdd, Sysctls: s.Sysctls, ShmSize: int64(s.ShmSize),
	}
	for _, name := range slices.Sorted(maps.Keys(s.ExtraHosts)) {
		for _, address := range s.ExtraHosts[name] {
			if address == "host-gateway" {
				c.warn(at+".extra_hosts", "%s is ignored: nodes cannot reach services on this machine", name)
			} else {
				o.ExtraHosts = append(o.ExtraHosts, name+":"+address)
			}
		}
	}
	for _, option := range s.SecurityOpt {
		if strings.HasPrefix(option, "seccomp") && !strings.HasSuffix(option, "unconfined") {
			c.warn(at+".security_opt", "%s is ignored: nodes get the engine's default profile", option)
		} else {
			o.SecurityOpt = append(o.SecurityOpt, option)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Ulimits)) {
		u := s.Ulimits[name]
		o.Ulimits = append(o.Ulimits, containerspec.Ulimit{Name: name, Soft: int64(cmp.Or(u.Single, u.Soft)), Hard: int64(cmp.Or(u.Single, u.Hard))})
	}
	c.mounts(&o, s)
	return o
}

// restartPolicy returns when a service is restarted: "always", "on-failure", or "" for never.
func restartPolicy(s types.ServiceConfig) string {
	policy, _, _ := strings.Cut(s.Restart, ":")
	if s.Deploy != nil && s.Deploy.RestartPolicy != nil {
		policy = cmp.Or(s.Deploy.RestartPolicy.Condition, "any")
	}
	switch policy {
	case "", "no", "none":
		return ""
	case "on-failure":
		return policy
	}
	return "always"
}

// build finds the Dockerfile of a service. An image that only Docker's own command can build must
// have been built.
func (c *composition) build(r *Role, s types.ServiceConfig) {
	for _, name := range c.inOrder() { // another service may build its image
		if other := c.project.Services[name]; s.Build == nil && other.Build != nil && other.Image == s.Image {
			s = other
		}
	}
	b, at := s.Build, "services."+s.Name+".build"
	if b == nil {
		return
	}
	if !filepath.IsAbs(b.Context) || len(b.Secrets)+len(b.SSH)+len(b.AdditionalContexts) > 0 {
		r.Image = cmp.Or(r.Image, c.project.Name+"-"+s.Name)
		c.warn(at, "ignored: remote contexts, additional contexts, secrets and ssh are not supported; "+
			"using the image %s, which docker compose build creates", r.Image)
		return
	}
	path := b.Dockerfile
	if !filepath.IsAbs(path) {
		path = filepath.Join(b.Context, path)
	}
	if b.DockerfileInline != "" {
		path = b.Context
	}
	if _, err := os.Stat(path); err != nil && r.Image != "" {
		c.warn(at, "ignored: there is no file %s; using the image %s", path, r.Image)
		return
	} else if err != nil {
		c.refuse(at, "there is no file %s", path)
	}
	r.Image, r.Dockerfile = "", path
	if filepath.Dir(path) == filepath.Clean(b.Context) && b.Target == "" && len(b.Args) == 0 {
		return
	}
	r.Build = &containerspec.Build{Name: s.Name, Context: b.Context, Inline: b.DockerfileInline, Target: b.Target, Args: make(map[string]string)}
	for name, v := range b.Args {
		if v != nil {
			r.Build.Args[name] = *v
		}
	}
}

// targets returns the TCP ports of a service that the file names.
func targets(s types.ServiceConfig) (all []uint16) {
	for _, p := range s.Ports {
		if p.Protocol != "udp" && !slices.Contains(all, uint16(p.Target)) {
			all = append(all, uint16(p.Target))
		}
	}
	for _, e := range s.Expose {
		number, protocol, _ := strings.Cut(e, "/")
		p, err := strconv.ParseUint(number, 10, 16)
		if err == nil && protocol != "udp" && !slices.Contains(all, uint16(p)) {
			all = append(all, uint16(p))
		}
	}
	return all
}

// ready returns the command that reports whether a container serves.
func ready(h *types.HealthCheckConfig) Command {
	if h == nil || h.Disable || len(h.Test) < 2 {
		return Command{}
	}
	if h.Test[0] == "CMD-SHELL" {
		return Command{Script: strings.Join(h.Test[1:], " ")}
	}
	return Command{Args: literal(h.Test[1:])}
}

// healthCheck returns a service's health check as a program and its arguments; nil if it has none.
func healthCheck(s types.ServiceConfig) []string {
	switch c := ready(s.HealthCheck); {
	case c.IsZero():
		return nil
	case c.Script != "":
		return []string{"/bin/sh", "-c", c.Script}
	}
	return s.HealthCheck.Test[1:]
}
