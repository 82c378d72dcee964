// Package selfimage builds a container image of this program, without a container engine.
package selfimage

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
)

// Program is the path of the program in the image, and its entrypoint.
const Program = "/rift"

// Name returns the image's name, which differs for each build.
func Name() (string, error) {
	program, err := read()
	if err != nil {
		return "", err
	}
	return nameOf(program), nil
}

// nameOf names the registry localhost, so that no runtime asks a public one for the image.
func nameOf(program []byte) string {
	return fmt.Sprintf("localhost/rift:%.6x", sha256.Sum256(program))
}

// Write writes the image in the format of `docker save`, and returns its name. The same program
// gives the same bytes.
func Write(w io.Writer) (name string, err error) {
	program, err := read()
	if err != nil {
		return "", err
	}
	if f, err := elf.NewFile(bytes.NewReader(program)); err != nil || f.Section(".interp") != nil {
		return "", errors.New("an image needs a static Linux binary; build rift on Linux with `make build`")
	}
	var layer bytes.Buffer
	if err := pack(&layer, file{Program[1:], program}, file{name: "tmp/"}); err != nil {
		return "", err
	}
	const (
		config   = `{"os":"linux","architecture":%q,"config":{"Entrypoint":[%q]},"rootfs":{"type":"layers","diff_ids":["sha256:%x"]}}`
		manifest = `[{"Config":"config.json","RepoTags":[%q],"Layers":["layer.tar"]}]`
	)
	name = nameOf(program)
	return name, pack(w,
		file{"manifest.json", fmt.Appendf(nil, manifest, name)},
		file{"config.json", fmt.Appendf(nil, config, runtime.GOARCH, Program, sha256.Sum256(layer.Bytes()))},
		file{"layer.tar", layer.Bytes()})
}

func read() ([]byte, error) {
	path, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}

// file is an archive entry. A name that ends with a slash is a world-writable directory.
type file struct {
	name    string
	content []byte
}

func pack(w io.Writer, files ...file) error {
	archive := tar.NewWriter(w)
	for _, f := range files {
		header := &tar.Header{Name: f.name, Mode: 0o755, Size: int64(len(f.content))}
		if strings.HasSuffix(f.name, "/") {
			header.Mode = 0o1777
		}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		if _, err := archive.Write(f.content); err != nil {
			return err
		}
	}
	return archive.Close()
}
