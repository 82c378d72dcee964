package debian

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"rift/internal/base/cli/nearest"
	"rift/internal/base/cli/usage"
)

// errNoApt reports a machine without apt-get.
var errNoApt = errors.New("this machine has no apt-get; build the image on Debian or Ubuntu, " +
	"and copy it with docker save and docker load")

// archive is one package as a file.
type archive struct {
	file string // such as redis-server_5%3a7.0.15-1_amd64.deb
	size int64
}

// request is the package with its version, as apt-get takes it.
func (a archive) request() string {
	parts := strings.Split(a.file, "_")
	return parts[0] + "=" + strings.ReplaceAll(parts[1], "%3a", ":")
}

// archiveLine matches what apt-get prints of each package: where it is, its file's name and its
// size.
var archiveLine = regexp.MustCompile(`(?m)^'[^']*' ([^ /]+_[^ /]+_[^ /]+\.deb) (\d+)`)

// closure returns the packages and all that they depend on, sorted by file.
func closure(ctx context.Context, packages []string) ([]archive, error) {
	if _, err := exec.LookPath("apt-get"); err != nil {
		return nil, errNoApt
	}
	printed, err := remembered(ctx, packages, func(ctx context.Context) (string, error) { return listDownloads(ctx, packages) })
	if err != nil {
		return nil, err
	}
	var all []archive
	for _, m := range archiveLine.FindAllStringSubmatch(printed, -1) {
		size, err := strconv.ParseInt(m[2], 10, 64)
		if err != nil {
			return nil, fmt.Errorf("apt-get printed %q: %w", m[0], err)
		}
		all = append(all, archive{m[1], size})
	}
	if len(all) < len(essential) {
		return nil, fmt.Errorf("apt-get listed only %d packages", len(all))
	}
	slices.SortFunc(all, func(a, b archive) int { return cmp.Compare(a.file, b.file) })
	return all, nil
}

// listDownloads asks apt-get what it would download for a machine on which nothing is installed or
// cached.
func listDownloads(ctx context.Context, packages []string) (string, error) {
	cache, err := os.MkdirTemp("", "rift-apt-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(cache)
	args := []string{"--print-uris", "-qq", "--no-install-recommends", "-o", "Dir::State::status=/dev/null", "-o", "Dir::Cache::archives=" + cache, "install"}
	printed, err := apt(ctx, "", slices.Concat(args, essential, packages)...)
	if err != nil {
		return "", explain(ctx, err)
	}
	return printed, nil
}

// apt runs apt-get in a directory, and returns its output. The error includes apt-get's error
// messages.
func apt(ctx context.Context, dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "apt-get", args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	var out, complaints bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &complaints
	err := cmd.Run()
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if err == nil {
		return out.String(), nil
	}
	// what has to do with unmet dependencies is in the ordinary output
	var said []string
	for line := range strings.Lines(out.String() + complaints.String()) {
		line = strings.TrimSpace(line)
		if text, ok := strings.CutPrefix(line, "E: "); ok || strings.Contains(line, "Depends: ") {
			said = append(said, cmp.Or(text, line))
		}
	}
	if len(said) == 0 {
		return "", fmt.Errorf("apt-get: %w", err)
	}
	return "", fmt.Errorf("apt-get: %s", strings.Join(said, "; "))
}

var unknownPackage = regexp.MustCompile(`(?:Unable to locate package|Couldn't find any package by \w+) '?([^ ;']+)` +
	`|Package '([^ ;']+)' has no installation candidate`)

// explain adds advice to an error from apt-get.
func explain(ctx context.Context, err error) error {
	m := unknownPackage.FindStringSubmatch(err.Error())
	if m == nil {
		return err
	}
	name := cmp.Or(m[1], m[2])
	if slices.Contains(essential, name) {
		return errors.New("this machine has no package lists; run apt-get update")
	}
	out, listErr := exec.CommandContext(ctx, "apt-cache", "pkgnames").Output()
	if listErr != nil {
		return err
	}
	hint := "run apt-get update if it is new"
	if near := nearest.Name(name, strings.Fields(string(out))); near != "" {
		hint = fmt.Sprintf("did you mean %q?", near)
	}
	return usage.Errorf("unknown package %s; %s", name, hint)
}
