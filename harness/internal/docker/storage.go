//go:build linux

package docker

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/harness/internal/host"
	"rift/internal/base/atomicfile"
	"rift/internal/base/container/containerspec"
)

// storage lays out the mounts of a container on this machine.
//
// Each volume is a directory of its own at the top of the node's disk, also if it is nested in
// another. The disk itself is mounted at /data, unless the node uses /data besides other volumes.
// Then /data is one more directory, since a store may refuse to find those of the others in it.
type storage struct {
	disk   string // the node's disk; empty for a job, which has none
	aside  string // has the container's other mounts
	shared string // has the volumes that containers share

	places map[string]string    // of mounts by their targets; they outlast the container
	seeded map[string]bool      // places that have their initial content
	seeds  map[string]fileState // that content's files on the disk

	// The rest describes the current container.
	image    string // from which volumes are seeded; empty if it has nothing but a program
	owner    host.Owner
	ownerSet bool                 // whether the launch names the owner, and not the image
	mounts   []mount              // parents first
	texts    map[string]string    // that are in mounts, by their paths in the container
	copied   []containerspec.File // files that are written into the container itself
}

// mount is a mount with its path on this machine.
type mount struct {
	containerspec.Mount
	place string
}

// fileState detects changes to a file.
type fileState struct{ size, modified int64 }

func (d *Hosts) newStorage(name, disk string) storage {
	return storage{
		disk: disk, aside: filepath.Join(d.data, name+".mounts"), shared: filepath.Join(d.data, "shared"),
		places: make(map[string]string), seeded: make(map[string]bool), seeds: make(map[string]fileState),
	}
}

// arrange decides where the mounts and files of a new container go. It writes nothing.
func (s *storage) arrange(l host.Launch, i builtImage, owner host.Owner) {
	s.image, s.owner, s.ownerSet = "", owner, l.User != ""
	if l.Image != "" {
		s.image = i.name
	}
	s.mounts, s.texts, s.copied = nil, make(map[string]string), nil
	wanted := s.wanted(l, i)
	if s.disk != "" && len(s.places) == 0 && !crowded(l, i, wanted) {
		s.places[containerData] = s.disk
	}
	for _, m := range wanted {
		// A program can replace a copy by renaming another file, which a mount point forbids.
		if _, _, mounted := s.find(m.Target); m.IsFile() && m.Place == containerspec.Aside && !m.ReadOnly && !mounted && !inTmpfs(l, m.Target) {
			f := s.owned(m.Files[0])
			f.Path = m.Target
			s.copied = append(s.copied, f)
			continue
		}
		s.mounts = append(s.mounts, mount{m, s.placeOf(m)})
	}
	for _, path := range slices.Sorted(maps.Keys(l.Texts)) {
		switch _, _, mounted := s.find(path); {
		case inTmpfs(l, path):
			m := containerspec.Mount{Target: path, Place: containerspec.Aside, Files: []containerspec.File{textFile(".", l.Texts[path], owner)}}
			s.mounts = append(s.mounts, mount{m, s.placeOf(m)})
		case mounted:
			s.texts[path] = l.Texts[path]
		default:
			s.copied = append(s.copied, textFile(path, l.Texts[path], owner))
		}
	}
}

// inTmpfs reports whether a tmpfs would hide a file that is copied into the container.
func inTmpfs(l host.Launch, path string) bool {
	for target := range l.Container.Tmpfs {
		if _, below := host.Below(target, path); below {
			return true
		}
	}
	return false
}

// wanted returns the mounts of a container, sorted by target. Of several with the same target, the
// launch's wins over the image's, and a tmpfs or a text file over both.
func (s *storage) wanted(l host.Launch, i builtImage) []containerspec.Mount {
	byTarget := make(map[string]containerspec.Mount)
	if s.disk != "" {
		for _, v := range slices.Concat([]string{containerData}, i.volumes, l.Volumes) {
			v = path.Join("/", v)
			byTarget[v] = containerspec.Mount{Target: v}
		}
	}
	for _, m := range l.Container.Mounts {
		m.Target = path.Join("/", m.Target)
		switch {
		case s.disk != "":
		case m.Volume != "":
			m.Place = containerspec.Shared
		default:
			m.Place = containerspec.Aside
		}
		byTarget[m.Target] = m
	}
	for _, taken := range []map[string]string{l.Container.Tmpfs, l.Texts} {
		for target := range taken {
			delete(byTarget, path.Clean(target))
		}
	}
	return slices.SortedFunc(maps.Values(byTarget), func(a, b containerspec.Mount) int { return strings.Compare(a.Target, b.Target) })
}

// namesData matches the data directory in a command or a configuration.
var namesData = regexp.MustCompile(`(^|[^\w/.-]|//)` + containerData + `($|[^\w.-])|\$\{?DATA\b`)

// crowded reports whether a node uses /data, and has other mounts on its disk.
func crowded(l host.Launch, i builtImage, mounts []containerspec.Mount) bool {
	if !slices.ContainsFunc(mounts, func(m containerspec.Mount) bool { return m.Place == containerspec.OnDisk && m.Target != containerData }) {
		return false
	}
	words := slices.Concat(l.Args, l.Env, l.Volumes, i.volumes, slices.Collect(maps.Values(l.Texts)))
	for _, m := range l.Container.Mounts {
		words = append(words, m.Target)
	}
	return slices.ContainsFunc(words, func(w string) bool { return w != "DATA="+containerData && namesData.MatchString(w) })
}

// placeOf returns the path of a mount on this machine.
func (s *storage) placeOf(m containerspec.Mount) string {
	name := strings.ReplaceAll(strings.Trim(m.Target, "/"), "/", "-")
	switch m.Place {
	case containerspec.Shared:
		return s.sharedPlace(m)
	case containerspec.Aside:
		return filepath.Join(s.aside, fmt.Sprintf("%.4x-%s", sha256.Sum256([]byte(m.Target)), name))
	}
	if place, ok := s.places[m.Target]; ok {
		return place
	}
	place := filepath.Join(s.disk, name)
	for slices.Contains(slices.Collect(maps.Values(s.places)), place) { // /a/b and /a-b
		place += "-"
	}
	s.places[m.Target] = place
	return place
}

// sharedPlace returns where the shared copy of a mount's content is.
func (s *storage) sharedPlace(m containerspec.Mount) string {
	return filepath.Join(s.shared, fmt.Sprintf("%.8x", sha256.Sum256([]byte(m.Volume))), path.Join("/", m.Subpath))
}

// find returns the innermost mount that a path of the container is below.
func (s *storage) find(path string) (m mount, below string, ok bool) {
	for _, m := range slices.Backward(s.mounts) {
		if below, ok := host.Below(m.Target, path); ok {
			return m, below, true
		}
	}
	return mount{}, "", false
}

// owned returns a file of this machine as the container gets it. A user other than root owns it,
// since the numbers of this machine's users mean nothing to the image.
func (s *storage) owned(f containerspec.File) containerspec.File {
	if s.owner.UID != 0 {
		f.UID, f.GID = s.owner.UID, s.owner.GID
	}
	return f
}

// binds returns the mounts as the engine takes them.
func (s *storage) binds() (binds []string) {
	for _, m := range s.mounts {
		bind := m.place + ":" + m.Target
		if m.ReadOnly {
			bind += ":ro"
		}
		binds = append(binds, bind)
	}
	return binds
}

// writeTexts writes the text files that are in mounts.
func (s *storage) writeTexts() error {
	for path, text := range s.texts {
		m, below, _ := s.find(path)
		if err := s.owner.WriteText(m.place, below, text); err != nil {
			return fmt.Errorf("write %s: %w", path, err)
		}
	}
	return nil
}

// unused reports whether the disk has no file but text files of the launch and unchanged initial
// content.
func (s *storage) unused() bool {
	files, err := filesIn(s.disk)
	for path := range s.texts {
		m, below, _ := s.find(path)
		delete(files, filepath.Join(m.place, below))
	}
	maps.DeleteFunc(files, func(path string, state fileState) bool { return s.seeds[path] == state })
	return err == nil && len(files) == 0
}

// filesIn returns the state of everything but directories at or below a path.
func filesIn(root string) (map[string]fileState, error) {
	files := make(map[string]fileState)
	return files, filepath.Walk(root, func(path string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			files[path] = fileState{info.Size(), info.ModTime().UnixNano()}
		}
		return err
	})
}

// wipe empties the disk. The directory at /data stays, since the fault proves its effect there. The
// next start seeds the volumes again.
func (s *storage) wipe() error {
	data := s.places[containerData]
	for _, place := range s.places {
		delete(s.seeded, place)
	}
	if data == "" || data == s.disk {
		return host.EmptyFolder(s.disk)
	}
	errs := []error{host.EmptyFolder(data)}
	for _, place := range s.places {
		if place != data {
			errs = append(errs, os.RemoveAll(place))
		}
	}
	return errors.Join(append(errs, atomicfile.SyncDir(s.disk))...)
}

// sharesMounts returns an error if containers would not see new mounts below a directory. They do
// if its mount is shared; see mount_namespaces(7).
func sharesMounts(folder string) error {
	f, err := os.Open("/proc/self/mountinfo")
	if err != nil {
		return fmt.Errorf("list mounts: %w", err)
	}
	defer f.Close()
	longest, shared := "", false
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		// 36 35 98:0 /root /point rw,noatime shared:1 - ext3 /dev/root rw
		left, _, _ := strings.Cut(lines.Text(), " - ")
		fields := strings.Fields(left)
		if len(fields) < 6 {
			continue
		}
		point := strings.TrimSuffix(fields[4], "/")
		if len(point) >= len(longest) && strings.HasPrefix(folder+"/", point+"/") {
			longest, shared = point, strings.Contains(strings.Join(fields[6:], " "), "shared:")
		}
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("list mounts: %w", err)
	}
	if !shared {
		return fmt.Errorf("%s is not on a shared mount, so nodes would not see their lossy disks: "+
			"run `mount --make-rshared /` on the engine's machine and restart the engine, or omit --disk and disk faults", folder)
	}
	return nil
}
