package debian

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
)

// merged lists the directories that are links into /usr. Some packages still have files in them.
var merged = []string{"bin", "sbin", "lib", "lib64"}

// needless lists the directories that no program needs.
var needless = []string{"usr/share/doc/", "usr/share/man/", "usr/share/info/", "usr/share/locale/", "usr/share/lintian/"}

// alternatives maps links that package scripts would create to the pattern of their target.
var alternatives = map[string]string{
	"usr/bin/sh":   "usr/bin/dash",
	"usr/bin/awk":  "usr/bin/mawk",
	"usr/bin/java": "usr/lib/jvm/*/bin/java",
}

// accounts are files that a script would have copied.
var accounts = map[string]string{
	"usr/share/base-passwd/passwd.master": "etc/passwd",
	"usr/share/base-passwd/group.master":  "etc/group",
}

// layer writes the files of many packages as one tar archive.
type layer struct {
	out   *tar.Writer
	made  map[string]bool   // by name; the engine refuses an archive that has a file twice
	links map[string]string // that alternatives have turned out to need
}

// newLayer starts an archive with the directories that every image has.
func newLayer(out io.Writer) (*layer, error) {
	l := &layer{tar.NewWriter(out), make(map[string]bool), make(map[string]string)}
	for _, name := range []string{"usr", "data", "dev", "etc", "proc", "run", "sys", "tmp", "var", "var/tmp"} {
		mode := int64(0o755)
		if strings.HasSuffix(name, "tmp") {
			mode = 0o1777
		}
		if err := l.folder(name, mode); err != nil {
			return nil, err
		}
	}
	for _, name := range merged {
		if err := errors.Join(l.folder("usr/"+name, 0o755), l.link(name, "usr/"+name)); err != nil {
			return nil, err
		}
	}
	return l, nil
}

func (l *layer) folder(name string, mode int64) error {
	l.made[name] = true
	return l.out.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: mode})
}

func (l *layer) link(name, to string) error {
	return l.out.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: name, Linkname: to, Mode: 0o777})
}

// add writes the files of a package, which are a tar archive as well.
func (l *layer) add(files io.Reader) error {
	for r := tar.NewReader(files); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := l.entry(h, r); err != nil {
			return fmt.Errorf("%s: %w", h.Name, err)
		}
	}
}

func (l *layer) entry(h *tar.Header, content io.Reader) error {
	name := place(h.Name)
	if name == "" || slices.Contains(merged, name) || l.made[name] || isNeedless(name) {
		return nil
	}
	for link, pattern := range alternatives {
		if ok, _ := path.Match(pattern, name); ok {
			l.links[link] = "/" + name
		}
	}
	l.made[name] = true
	// the numbers of owners count, since names may mean others on this machine
	h.Name, h.Uname, h.Gname = name, "", ""
	switch h.Typeflag {
	case tar.TypeDir:
		h.Name += "/"
	case tar.TypeLink:
		h.Linkname = place(h.Linkname)
	}
	if copied, ok := accounts[name]; ok {
		text, err := io.ReadAll(content)
		if err != nil {
			return err
		}
		also := *h
		also.Name, also.Mode = copied, 0o644
		l.made[copied] = true
		return errors.Join(l.file(h, bytes.NewReader(text)), l.file(&also, bytes.NewReader(text)))
	}
	return l.file(h, content)
}

func (l *layer) file(h *tar.Header, content io.Reader) error {
	if err := l.out.WriteHeader(h); err != nil {
		return err
	}
	_, err := io.Copy(l.out, content)
	return err
}

// close writes the links to alternatives, and ends the archive.
func (l *layer) close() error {
	for link, to := range l.links {
		if l.made[link] {
			continue
		}
		if err := l.link(link, to); err != nil {
			return err
		}
	}
	return l.out.Close()
}

// place returns where a file of a package gets in the image, without a leading slash.
func place(name string) string {
	name = strings.TrimPrefix(path.Clean("/"+name), "/")
	if top, _, below := strings.Cut(name, "/"); below && slices.Contains(merged, top) {
		return "usr/" + name
	}
	return name
}

func isNeedless(name string) bool {
	return slices.ContainsFunc(needless, func(folder string) bool { return strings.HasPrefix(name, folder) })
}
