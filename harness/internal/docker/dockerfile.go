//go:build linux

package docker

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/build"
	dockerclient "github.com/docker/docker/client"
	"github.com/moby/go-archive"
	"google.golang.org/protobuf/encoding/protowire"

	"rift/internal/base/container/dockerfile"
)

// packedDockerfile is the Dockerfile's name in the archive that the engine gets.
const packedDockerfile = ".rift.dockerfile"

// Build builds an image and returns its digest. platform may be empty. If the build fails, the
// error ends with its last output.
func Build(ctx context.Context, engine *dockerclient.Client, f dockerfile.File, platform string) (digest string, err error) {
	// BuildKit would ask the client for credentials in a session, which only Docker's own command
	// provides. So the images that it needs are pulled first.
	var unpulled error
	for _, name := range f.BaseImages() {
		if err := pullMissing(ctx, engine, name, platform); err != nil {
			unpulled = errors.Join(unpulled, fmt.Errorf("pull %s: %w", name, err))
		}
	}
	if frontend := f.Frontend(); frontend != "" && pullMissing(ctx, engine, frontend, "") != nil {
		f = f.WithoutFrontend() // the engine's own understands most files
	}
	sum := sha256.Sum256([]byte(f.Path + "\x00" + f.Name))
	options := build.ImageBuildOptions{
		Tags: []string{fmt.Sprintf("rift/dockerfile:%x", sum[:6])}, Dockerfile: packedDockerfile, Remove: true, ForceRemove: true,
		Target: f.Target, Platform: platform, BuildArgs: make(map[string]*string), Version: build.BuilderBuildKit,
	}
	for name, value := range f.Args {
		options.BuildArgs[name] = &value
	}
	if err = sendBuild(ctx, engine, f, options); err != nil && lacksBuildKit(err) {
		options.Version = build.BuilderV1
		err = sendBuild(ctx, engine, f, options)
	}
	if err != nil {
		return "", errors.Join(err, unpulled)
	}
	seen, err := engine.ImageInspect(ctx, options.Tags[0])
	return seen.ID, err
}

// lacksBuildKit reports whether a build failed because the engine cannot use BuildKit for it.
func lacksBuildKit(err error) bool {
	first, _, _ := strings.Cut(strings.ToLower(err.Error()), "\n")
	return strings.Contains(first, "no active session") || strings.Contains(first, "buildkit not supported") || strings.Contains(first, "buildkit is disabled")
}

// pullMissing pulls an image unless the engine has it.
func pullMissing(ctx context.Context, engine *dockerclient.Client, name, platform string) error {
	_, err := engine.ImageInspect(ctx, name)
	if errdefs.IsNotFound(err) {
		return Pull(ctx, engine, name, platform)
	}
	return err
}

// sendBuild sends a Dockerfile and its context to the engine, and waits for the build.
func sendBuild(ctx context.Context, engine *dockerclient.Client, f dockerfile.File, options build.ImageBuildOptions) error {
	files, err := archive.TarWithOptions(f.Context, &archive.TarOptions{ExcludePatterns: f.Ignored, ChownOpts: &archive.ChownOpts{}})
	if err != nil {
		return fmt.Errorf("pack %s: %w", f.Context, err)
	}
	replace := func(name, text string) archive.TarModifierFunc {
		return func(string, *tar.Header, io.Reader) (*tar.Header, []byte, error) {
			return &tar.Header{Name: name, Mode: 0o644, Typeflag: tar.TypeReg}, []byte(text), nil
		}
	}
	// The patterns have been applied. What remains is to keep the two files out of the image.
	files = archive.ReplaceFileTarWrapper(files, map[string]archive.TarModifierFunc{
		packedDockerfile: replace(packedDockerfile, f.Text),
		".dockerignore":  replace(".dockerignore", ".dockerignore\n"+packedDockerfile+"\n"),
	})
	defer files.Close()
	answer, err := engine.ImageBuild(ctx, files, options)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	return readBuild(answer.Body)
}

// readBuild reads the engine's messages about a build or a pull to their end.
func readBuild(messages io.Reader) error {
	var printed strings.Builder
	for d := json.NewDecoder(messages); ; {
		var m struct {
			ID, Stream, Error string
			Aux               json.RawMessage
		}
		switch err := d.Decode(&m); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case m.Error != "" && printed.Len() == 0:
			return errors.New(m.Error)
		case m.Error != "":
			return fmt.Errorf("%s; build output:\n%s", m.Error, lastLines(printed.String()))
		case m.ID == "moby.buildkit.trace":
			printed.WriteString(buildKitOutput(m.Aux))
		case strings.TrimSpace(m.Stream) != "":
			printed.WriteString(strings.TrimRight(m.Stream, "\n") + "\n")
		}
	}
}

// buildKitOutput returns what the steps of a build printed, from a StatusResponse of BuildKit.
func buildKitOutput(aux json.RawMessage) (output string) {
	const logsField, messageField = 3, 4
	var status []byte
	if json.Unmarshal(aux, &status) != nil {
		return ""
	}
	for _, log := range protoFields(status, logsField) {
		for _, message := range protoFields(log, messageField) {
			output += string(message)
		}
	}
	return output
}

// protoFields returns the values of a length-delimited field in a protocol buffer.
func protoFields(message []byte, wanted protowire.Number) (values [][]byte) {
	for len(message) > 0 {
		number, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			break
		}
		if number == wanted && kind == protowire.BytesType {
			value, _ := protowire.ConsumeBytes(message[protowire.SizeTag(number):])
			values = append(values, value)
		}
		message = message[size:]
	}
	return values
}

// lastLines are the last lines that a build printed, indented.
func lastLines(printed string) string {
	const limit = 15
	lines := strings.Split(strings.TrimRight(printed, "\n"), "\n")
	return "    " + strings.Join(lines[max(0, len(lines)-limit):], "\n    ")
}
