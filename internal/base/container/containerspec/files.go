package containerspec

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"unicode/utf8"
)

// File is a regular file, a directory or a symbolic link in a mount.
type File struct {
	Path     string // below the mount; "." is the mount itself
	Mode     fs.FileMode
	UID, GID int     `json:",omitempty"`
	Content  Content `json:",omitempty"` // of a link: where it points
}

// Content is the bytes of a file. In JSON, text is a string, and other content is base64 in an
// object.
type Content string

// binary is the JSON form of content that is not text.
type binary struct{ Base64 []byte }

// IsText reports whether the content is text in UTF-8.
func (c Content) IsText() bool {
	for _, r := range c {
		if r == 0 {
			return false
		}
	}
	return utf8.ValidString(string(c))
}

// MarshalJSON implements json.Marshaler.
func (c Content) MarshalJSON() ([]byte, error) {
	if c.IsText() {
		return json.Marshal(string(c))
	}
	return json.Marshal(binary{[]byte(c)})
}

// UnmarshalJSON implements json.Unmarshaler.
func (c *Content) UnmarshalJSON(b []byte) error {
	if b[0] != '{' {
		return json.Unmarshal(b, (*string)(c))
	}
	var data binary
	err := json.Unmarshal(b, &data)
	*c = Content(data.Base64)
	return err
}

// ReadFiles reads a file, or a directory with everything in it. Parents come before their children.
func ReadFiles(root string) (files []File, err error) {
	err = walk(root, func(path, below string, info fs.FileInfo) (err error) {
		f := File{Path: below, Mode: info.Mode()}
		if stat, ok := info.Sys().(*syscall.Stat_t); ok {
			f.UID, f.GID = int(stat.Uid), int(stat.Gid)
		}
		var content []byte
		switch {
		case info.Mode().IsRegular():
			content, err = os.ReadFile(path)
			f.Content = Content(content)
		case info.Mode()&fs.ModeSymlink != 0:
			var to string
			to, err = os.Readlink(path)
			f.Content = Content(to)
		}
		files = append(files, f)
		return err
	})
	return files, err
}

// Size returns about how many bytes ReadFiles would read. It stops counting above limit.
func Size(root string, limit int64) (size int64, err error) {
	const perFile = 256
	err = walk(root, func(_, _ string, info fs.FileInfo) error {
		if size += perFile; info.Mode().IsRegular() {
			size += info.Size()
		}
		if size > limit {
			return fs.SkipAll
		}
		return nil
	})
	return size, err
}

// walk visits a file or a directory tree. It skips sockets, pipes and devices in the tree.
func walk(root string, visit func(path, below string, info fs.FileInfo) error) error {
	root, err := filepath.EvalSymlinks(root)
	if err != nil {
		return err
	}
	return filepath.Walk(root, func(path string, info fs.FileInfo, err error) error {
		switch {
		case err != nil:
			return err
		case info.Mode().Type()&^(fs.ModeDir|fs.ModeSymlink) == 0:
			below, err := filepath.Rel(root, path)
			if err != nil {
				return err
			}
			return visit(path, below, info)
		case path == root:
			return fmt.Errorf("%s is neither a file nor a directory", root)
		}
		return nil
	})
}
