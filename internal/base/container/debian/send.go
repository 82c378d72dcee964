package debian

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/docker/docker/api/types/image"
	dockerclient "github.com/docker/docker/client"
)

// newImage is an image that is being built.
type newImage struct {
	name     string
	label    string // as a Dockerfile has it
	dir      string // where the packages are
	packages []archive
	show     *progress
}

// send imports the image into the engine. The packages are unpacked as the engine reads, so the
// whole image is never in memory or on disk.
func (i newImage) send(ctx context.Context, engine *dockerclient.Client) error {
	read, write := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := i.write(ctx, write)
		write.CloseWithError(err)
		written <- err
	}()
	answer, err := engine.ImageImport(ctx, image.ImportSource{Source: read, SourceName: "-"}, i.name,
		image.ImportOptions{Changes: []string{"LABEL " + i.label}})
	if err == nil {
		err = errors.Join(outcome(answer), answer.Close())
	}
	read.CloseWithError(errStopped)
	if unpacked := <-written; unpacked != nil && !errors.Is(unpacked, errStopped) {
		return unpacked
	}
	return err
}

// errStopped tells the unpacker that the engine has stopped reading.
var errStopped = errors.New("the engine stopped reading")

// write unpacks all packages into one archive.
func (i newImage) write(ctx context.Context, out io.Writer) error {
	l, err := newLayer(out)
	if err != nil {
		return err
	}
	for done, a := range i.packages {
		i.show.show(fmt.Sprintf("unpacking, %d of %d packages", done, len(i.packages)))
		if err := unpack(ctx, filepath.Join(i.dir, a.file), l); err != nil {
			return fmt.Errorf("unpack %s: %w", a.file, err)
		}
	}
	return l.close()
}

// unpack adds the files of one package to the layer.
func unpack(ctx context.Context, path string, l *layer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd := exec.CommandContext(ctx, "dpkg-deb", "--fsys-tarfile", path)
	var complaints strings.Builder
	cmd.Stderr = &complaints
	files, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	err = l.add(files)
	if err == nil {
		_, err = io.Copy(io.Discard, files) // the padding at the end
	}
	if err != nil {
		cancel() // it would wait for us to read
	}
	if ended := cmd.Wait(); err == nil && ended != nil {
		err = fmt.Errorf("%w: %s", ended, strings.TrimSpace(complaints.String()))
	}
	return err
}

// outcome reads all of the engine's messages, and returns any error in them.
func outcome(messages io.Reader) error {
	for d := json.NewDecoder(messages); ; {
		var m struct {
			Error string `json:"error"`
		}
		switch err := d.Decode(&m); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case m.Error != "":
			return errors.New(m.Error)
		}
	}
}
