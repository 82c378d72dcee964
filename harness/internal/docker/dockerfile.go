//go:build linux

package docker

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/docker/docker/api/types/build"
	"github.com/docker/docker/api/types/image"
	dockerclient "github.com/docker/docker/client"
	"github.com/moby/go-archive"
	"github.com/moby/patternmatcher/ignorefile"
)

// BuildDockerfile has the engine build the image of a Dockerfile, which may be named by its folder,
// and returns the image's digest. The error of a build that fails ends with what it printed last.
func BuildDockerfile(ctx context.Context, engine *dockerclient.Client, path string) (digest string, err error) {
	file := path
	if info, err := os.Stat(path); err != nil {
		return "", err
	} else if info.IsDir() {
		file = filepath.Join(path, "Dockerfile")
	}
	if file, err = filepath.Abs(file); err != nil {
		return "", err
	}
	ignored, err := ignoredFiles(file)
	if err != nil {
		return "", err
	}
	files, err := archive.TarWithOptions(filepath.Dir(file), &archive.TarOptions{ExcludePatterns: ignored, ChownOpts: &archive.ChownOpts{}})
	if err != nil {
		return "", fmt.Errorf("pack %s: %w", filepath.Dir(file), err)
	}
	defer files.Close()
	sum := sha256.Sum256([]byte(file))
	name := fmt.Sprintf("rift/dockerfile:%x", sum[:6])
	answer, err := engine.ImageBuild(ctx, files, build.ImageBuildOptions{
		Tags: []string{name}, Dockerfile: filepath.Base(file), Remove: true, ForceRemove: true,
	})
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	if err := readBuild(answer.Body); err != nil {
		return "", err
	}
	seen, err := engine.ImageInspect(ctx, name)
	return seen.ID, err
}

// ignoredFiles returns the patterns of the files that a Dockerfile does not need, as .dockerignore
// has them.
func ignoredFiles(dockerfile string) ([]string, error) {
	for _, path := range []string{dockerfile + ".dockerignore", filepath.Join(filepath.Dir(dockerfile), ".dockerignore")} {
		f, err := os.Open(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		defer f.Close()
		patterns, err := ignorefile.ReadAll(f)
		return append(patterns, "!"+filepath.Base(dockerfile)), err
	}
	return nil, nil
}

// readBuild reads what the engine says of a build to its end.
func readBuild(messages io.Reader) error {
	var said []string
	for d := json.NewDecoder(messages); ; {
		var m struct {
			Stream string `json:"stream"`
			Error  string `json:"error"`
		}
		switch err := d.Decode(&m); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case m.Error != "" && len(said) == 0:
			return errors.New(m.Error)
		case m.Error != "":
			return fmt.Errorf("%s; it printed:\n%s", m.Error, lastLines(said))
		case strings.TrimSpace(m.Stream) != "":
			said = append(said, strings.TrimRight(m.Stream, "\n"))
		}
	}
}

// lastLines are the last lines that a build printed, indented.
func lastLines(said []string) string {
	const limit = 15
	lines := strings.Split(strings.Join(said, "\n"), "\n")
	return "    " + strings.Join(lines[max(0, len(lines)-limit):], "\n    ")
}

// Pull has the engine get an image from its registry.
func Pull(ctx context.Context, engine *dockerclient.Client, name string) error {
	answer, err := engine.ImagePull(ctx, name, image.PullOptions{})
	if err != nil {
		return err
	}
	defer answer.Close()
	return readBuild(answer)
}
