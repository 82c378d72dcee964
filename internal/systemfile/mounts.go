package systemfile

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"rift/internal/base/container/containerspec"
)

// maxBound is the max size in bytes of a bound directory that nodes get a copy of.
const maxBound = 256 << 20

// mounts adds a service's volumes, binds, tmpfs mounts, configs and secrets.
func (c *composition) mounts(o *containerspec.Options, s types.ServiceConfig) {
	at := "services." + s.Name
	for _, v := range s.Volumes {
		m := containerspec.Mount{Target: path.Clean(v.Target), ReadOnly: v.ReadOnly}
		switch v.Type {
		case types.VolumeTypeVolume:
			o.Mounts = append(o.Mounts, c.volume(at+".volumes", m, v))
		case types.VolumeTypeBind:
			if m, ok := c.bind(at+".volumes", m, v.Source); ok {
				o.Mounts = append(o.Mounts, m)
			}
		case types.VolumeTypeTmpfs:
			c.tmpfs(o, at+".volumes", m.Target, tmpfsOptions(v.Tmpfs))
		default:
			c.warn(at+".volumes", "%s is ignored: mounts of type %s are not supported", v.Target, v.Type)
		}
	}
	for _, entry := range s.Tmpfs {
		target, options, _ := strings.Cut(entry, ":")
		c.tmpfs(o, at+".tmpfs", path.Clean(target), options)
	}
	for _, ref := range s.Configs {
		ref.Target = path.Join("/", cmp.Or(ref.Target, ref.Source))
		c.reference(o, at+".configs", types.FileReferenceConfig(ref), types.FileObjectConfig(c.project.Configs[ref.Source]))
	}
	for _, ref := range s.Secrets {
		if ref.Target = cmp.Or(ref.Target, ref.Source); !path.IsAbs(ref.Target) {
			ref.Target = path.Join("/run/secrets", ref.Target)
		}
		for _, f := range c.reference(o, at+".secrets", types.FileReferenceConfig(ref), types.FileObjectConfig(c.project.Secrets[ref.Source])) {
			c.given.Add(ref.Source, string(f.Content))
		}
	}
}

// volume returns the mount of a named or an anonymous volume.
func (c *composition) volume(at string, m containerspec.Mount, v types.ServiceVolumeConfig) containerspec.Mount {
	m.Volume = v.Source
	if v.Volume != nil {
		if m.Subpath = v.Volume.Subpath; v.Volume.NoCopy {
			m.Files = emptyDirectory()
		}
	}
	if declared := c.project.Volumes[v.Source]; bool(declared.External) || len(declared.DriverOpts) > 0 {
		c.warn("volumes."+v.Source, "nodes get a new volume, without this one's contents and driver options")
	}
	if c.isShared(at, v.Source) {
		m.Place = containerspec.Shared
	}
	return m
}

// isShared reports whether containers must see each other's writes to a named volume while they
// run. That is so if services of several roles mount it, unless a job prepares it for them.
func (c *composition) isShared(at, volume string) bool {
	roles, services := c.users(volume)
	prepared := false
	for _, job := range c.jobs {
		if !job.after && mountsSource(job.service, volume) {
			prepared = true
			if slices.ContainsFunc(roles, func(g group) bool { return slices.ContainsFunc(job.service.GetDependencies(), g.has) }) {
				prepared, roles, services = false, append(roles, group{}), append(services, job.service.Name)
				break
			}
		}
	}
	switch {
	case volume == "" || prepared || len(services) < 2:
		return false
	case len(roles) == 1:
		c.warnOnce(volume, at, "%s do not share %s: each node has its own copy", strings.Join(services, ", "), volume)
		return false
	}
	c.warnOnce(volume, at, "%s share %s, so it is not on any node's disk, and disk faults do not affect it", strings.Join(services, ", "), volume)
	return true
}

// users returns the running roles and services that mount a volume or a path of this machine.
func (c *composition) users(source string) (roles []group, services []string) {
	for _, g := range c.running {
		before := len(services)
		for _, s := range g.services {
			if mountsSource(s, source) {
				services = append(services, s.Name)
			}
		}
		if len(services) > before {
			roles = append(roles, g)
		}
	}
	return roles, services
}

func mountsSource(s types.ServiceConfig, source string) bool {
	return slices.ContainsFunc(s.Volumes, func(v types.ServiceVolumeConfig) bool { return v.Source == source })
}

// bind returns the mount of a copy of a file or a directory of this machine. What a node may write
// to is on its disk, except for a single text file, which is taken for configuration.
func (c *composition) bind(at string, m containerspec.Mount, source string) (_ containerspec.Mount, ok bool) {
	if isOfMachine(source) {
		c.warn(at, "%s is ignored: nodes get copies of bound files, and %s is a part of this machine that cannot be copied", m.Target, source)
		return m, false
	}
	info, err := os.Stat(source)
	file := err == nil && !info.IsDir()
	if m.Files, m.Source, err = readBound(source); err != nil && file {
		c.warn(at, "%s is ignored: %v", m.Target, err)
		return m, false
	} else if err != nil {
		c.warn(at, "nodes start with an empty directory %s: %v", m.Target, err)
		m.Files = emptyDirectory()
	}
	m.Volume, m.Subpath = c.preparedBind(source)
	if m.ReadOnly || m.IsFile() && m.Files[0].Content != "" && m.Files[0].Content.IsText() {
		m.Place = containerspec.Aside
	} else if _, services := c.users(source); len(services) > 1 && m.Volume == "" {
		c.warnOnce(source, at, "%s do not share %s: each node has its own copy", strings.Join(services, ", "), source)
	}
	if !file && !m.ReadOnly && 0 < len(m.Files) && len(m.Files) <= 2 {
		m.Files[0].Mode |= 0o777 // a place for data, which a checkout leaves to the wrong user
	}
	return m, true
}

// isOfMachine reports whether a path is a view of the machine, which cannot be copied.
func isOfMachine(source string) bool {
	top, _, _ := strings.Cut(strings.TrimPrefix(source, "/"), "/")
	return slices.Contains([]string{"", "proc", "sys"}, top) || top == "dev" && !strings.HasPrefix(source, "/dev/shm/") ||
		slices.Contains([]string{"/run", "/var/run", "/tmp", "/var/lib/docker"}, source) || filepath.Ext(source) == ".sock"
}

// readBound reads what is bound if it is small enough for a run's directory. Otherwise it returns
// the path from which to read it later.
func readBound(source string) (files []containerspec.File, later string, err error) {
	switch size, err := containerspec.Size(source, maxBound); {
	case errors.Is(err, fs.ErrNotExist):
		return emptyDirectory(), "", nil // as Docker does
	case err != nil:
		return nil, "", err
	case size > maxBound:
		return nil, "", fmt.Errorf("%s is larger than %d MiB", source, maxBound>>20)
	case size > maxSize:
		return nil, source, nil
	}
	files, err = containerspec.ReadFiles(source)
	return files, "", err
}

func emptyDirectory() []containerspec.File {
	return []containerspec.File{{Path: ".", Mode: fs.ModeDir | 0o777}}
}

// preparedBind returns the outermost directory at or above a path that a job may write to, as the
// name of a volume, and the path below it. Both are empty if there is none.
func (c *composition) preparedBind(source string) (volume, subpath string) {
	for _, job := range c.jobs {
		for _, v := range job.service.Volumes {
			below, err := filepath.Rel(v.Source, source)
			if v.Type == types.VolumeTypeBind && !v.ReadOnly && !job.after && err == nil && filepath.IsLocal(below) &&
				(volume == "" || len(v.Source) < len(volume)) {
				volume, subpath = v.Source, strings.TrimPrefix(path.Join("/", below), "/")
			}
		}
	}
	return volume, subpath
}

// tmpfs adds a file system in memory.
func (c *composition) tmpfs(o *containerspec.Options, at, target, options string) {
	if o.Tmpfs == nil {
		o.Tmpfs = make(map[string]string)
	}
	o.Tmpfs[target] = options
	volatile := func(part string) bool { return slices.Contains([]string{"tmp", "run", "shm", "cache", "log"}, part) }
	if !slices.ContainsFunc(strings.Split(target, "/"), volatile) {
		c.warn(at, "%s is in memory, so a node loses its contents whenever it is killed", target)
	}
}

func tmpfsOptions(t *types.ServiceVolumeTmpfs) string {
	var options []string
	if t != nil && t.Size > 0 {
		options = append(options, fmt.Sprint("size=", int64(t.Size)))
	}
	if t != nil && t.Mode > 0 {
		options = append(options, fmt.Sprintf("mode=%o", t.Mode))
	}
	return strings.Join(options, ",")
}

// reference adds a config or a secret, and returns its files.
func (c *composition) reference(o *containerspec.Options, at string, ref types.FileReferenceConfig, object types.FileObjectConfig) []containerspec.File {
	if bool(object.External) {
		c.warn(at, "%s is ignored: it is external", ref.Source)
		return nil
	}
	files := []containerspec.File{{Path: ".", Content: containerspec.Content(cmp.Or(object.Content, c.project.Environment[object.Environment]))}}
	if object.File != "" {
		var err error
		if files, err = containerspec.ReadFiles(object.File); err != nil {
			c.refuse(at, "%v", err)
			return nil
		}
	}
	for i := range files {
		f := &files[i]
		f.UID, _ = strconv.Atoi(ref.UID) // the default is root
		f.GID, _ = strconv.Atoi(ref.GID)
		if f.Mode |= 0o444; f.Mode.IsDir() || strings.HasPrefix(string(f.Content), "#!") {
			f.Mode |= 0o111
		}
		if ref.Mode != nil && f.Mode.IsRegular() {
			f.Mode = fs.FileMode(*ref.Mode).Perm()
		}
	}
	o.Mounts = append(o.Mounts, containerspec.Mount{Target: ref.Target, Place: containerspec.Aside, Files: files})
	return files
}
