package systemfile

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/compose-spec/compose-go/v2/types"
)

// service makes a role with the nodes of one service.
func (c *composition) service(s types.ServiceConfig) Role {
	at := "services." + s.Name
	r := Role{
		Nodes: replicas(s), Image: s.Image, User: s.User, Stop: "SIGTERM",
		Env: make(map[string]string), Files: make(map[string]string),
		Run: Command{Args: literal(s.Command)},
	}
	if r.Nodes == 0 {
		c.refuse(at, "0 replicas given; at least 1 wanted")
	}
	if s.StopSignal != "" {
		r.Stop = "SIG" + strings.TrimPrefix(strings.ToUpper(s.StopSignal), "SIG")
	}
	if len(s.Entrypoint) > 0 {
		r.Entrypoint, r.Run.Args = s.Entrypoint[0], slices.Concat(literal(s.Entrypoint[1:]), r.Run.Args)
	}
	for name, v := range s.Environment {
		if v != nil {
			r.Env[name] = escape(*v)
		}
	}
	for _, name := range []string{s.Name, s.ContainerName, s.Hostname} {
		if name != "" && !slices.Contains(r.Names, name) {
			r.Names = append(r.Names, name)
		}
	}
	c.build(&r, s)
	r.Ports = c.ports(s)
	r.Ready = ready(s.HealthCheck)
	for _, v := range s.Volumes {
		c.volume(&r, at, v)
	}
	c.references(&r, s)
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

// escape has a text stay as it is when its variables are replaced.
func escape(text string) string { return strings.ReplaceAll(text, "$", "$$") }

func literal(args []string) (escaped []string) {
	for _, a := range args {
		escaped = append(escaped, escape(a))
	}
	return escaped
}

// build finds the Dockerfile of a service. One that is built in another way must have been built.
func (c *composition) build(r *Role, s types.ServiceConfig) {
	b := s.Build
	if b == nil {
		return
	}
	path := b.Dockerfile
	if !filepath.IsAbs(path) {
		path = filepath.Join(b.Context, path)
	}
	if filepath.Dir(path) != filepath.Clean(b.Context) || b.Target != "" || len(b.Args) > 0 || b.DockerfileInline != "" {
		if r.Image == "" {
			r.Image = c.project.Name + "-" + s.Name
		}
		c.warn("services."+s.Name+".build", "left out; the image %s is used, which docker compose build makes", r.Image)
		return
	}
	if _, err := os.Stat(path); err != nil {
		c.refuse("services."+s.Name+".build", "there is no file %s", path)
	}
	r.Image, r.Dockerfile = "", path
}

// ports returns the first port that a service names, for all.
func (c *composition) ports(s types.ServiceConfig) Ports {
	all := targets(s)
	if len(all) == 0 {
		return Ports{}
	}
	return Ports{Client: all[0], Peer: all[0]}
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
		return Command{Script: h.Test[1]}
	}
	return Command{Args: literal(h.Test[1:])}
}

// volume makes a folder of the node's data, or files, of what a service mounts.
func (c *composition) volume(r *Role, at string, v types.ServiceVolumeConfig) {
	switch v.Type {
	case types.VolumeTypeVolume:
		r.Volumes = append(r.Volumes, v.Target)
	case types.VolumeTypeBind:
		files, whole := textFiles(v.Source)
		if !whole {
			c.warn(at+".volumes", "nodes begin with an empty folder %s, without what is in %s", v.Target, v.Source)
		}
		if len(files) == 0 {
			r.Volumes = append(r.Volumes, v.Target)
		}
		for path, text := range files {
			r.Files[filepath.Join(v.Target, path)] = escape(text)
		}
	default:
		c.warn(at+".volumes", "%s is left out: a mount of type %s", v.Target, v.Type)
	}
}

// textFiles returns the text files in a folder, or of one file, by their paths in it. Whole is
// false if there is anything else, or too much.
func textFiles(root string) (files map[string]string, whole bool) {
	files = make(map[string]string)
	size := 0
	err := filepath.WalkDir(root, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > maxSize {
			return os.ErrInvalid
		}
		text, err := os.ReadFile(path)
		if size += len(text); err != nil || size > maxSize || !utf8.Valid(text) {
			return os.ErrInvalid
		}
		within, err := filepath.Rel(root, path)
		files[within] = string(text)
		return err
	})
	if os.IsNotExist(err) {
		return nil, true // Docker makes an empty folder
	}
	if err != nil {
		return nil, false
	}
	return files, true
}

// references adds the configs and secrets of a service to its files.
func (c *composition) references(r *Role, s types.ServiceConfig) {
	for _, ref := range s.Configs {
		c.reference(r, "services."+s.Name+".configs", types.FileReferenceConfig(ref), types.FileObjectConfig(c.project.Configs[ref.Source]))
	}
	for _, ref := range s.Secrets {
		if !filepath.IsAbs(ref.Target) {
			ref.Target = filepath.Join("/run/secrets", filepath.Base(ref.Target))
		}
		if ref.Target == "/run/secrets" {
			ref.Target = filepath.Join(ref.Target, ref.Source)
		}
		c.reference(r, "services."+s.Name+".secrets", types.FileReferenceConfig(ref), types.FileObjectConfig(c.project.Secrets[ref.Source]))
	}
}

func (c *composition) reference(r *Role, at string, ref types.FileReferenceConfig, object types.FileObjectConfig) {
	text := object.Content
	if object.File != "" {
		b, err := os.ReadFile(object.File)
		if err != nil {
			c.refuse(at, "%v", err)
			return
		}
		text = string(b)
	}
	if bool(object.External) {
		c.warn(at, "%s is left out: it is external", ref.Source)
		return
	}
	to := ref.Target
	if to == "" {
		to = "/" + ref.Source
	}
	r.Files[to] = escape(text)
}
