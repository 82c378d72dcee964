package runner

import (
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"

	"rift/harness/sim/native"
	"rift/internal/base/secret"
)

// saveFiles keeps the files of this machine that a failed run has used in its directory, so that it
// replays anywhere.
func (made unchecked) saveFiles() error {
	if made.files == nil {
		return nil
	}
	known, private := made.secrets.known, make(map[string]bool)
	for path, f := range made.files { // one with a hash is the copy that an earlier run has kept
		if private[path] = f.Read && f.SHA256 == "" && isPrivate(known, path, f.From, f.Mode); private[path] && f.Size <= secret.MaxFileSize {
			if content, err := os.ReadFile(f.From); err == nil {
				f.StandIn = slices.Concat(known, made.secrets.possible).StandInFile(path, string(content))
			}
		}
	}
	if err := native.SaveFiles(made.dir, made.files, func(path, _ string) bool { return private[path] }); err != nil {
		return fmt.Errorf("save the files that the run has used: %w", err)
	}
	return nil
}

var (
	// packaged matches the paths of installed software, whose names and text often mention secrets
	// without having any.
	packaged = regexp.MustCompile(`^/(usr|lib\w*|s?bin|nix|snap)/|/(node_modules|site-packages|gems|lib/python[\d.]+)/`)
	// project matches the places among those where container images have the user's own files.
	project = regexp.MustCompile(`^/usr/(local/)?(src|app)/`)
	// public matches the system's settings that only mention secrets.
	public = regexp.MustCompile(`^/etc/((passwd|nsswitch\.conf|services|mime\.types)$|pam\.d/|(ssl|pki/tls)/(openssl\.cnf$|certs/)|java[^/]*/security/java\.)`)
	// compiledPython matches a cache file, and the parts of its source's path.
	compiledPython = regexp.MustCompile(`^(.*)/__pycache__/([^/.]+)\.[^/]*pyc$`)
)

// isPackaged reports whether a file is part of installed software, rather than the user's.
func isPackaged(path string, mode fs.FileMode) bool {
	own := strings.Contains(path, "/etc/") || project.MatchString(path) && !packaged.MatchString(strings.TrimPrefix(path, "/usr"))
	return (packaged.MatchString(path) && !own || public.MatchString(path)) && mode&0o004 != 0
}

// pythonSource returns the source of a file, if that is one of Python's caches.
func pythonSource(path string) (string, bool) {
	return compiledPython.ReplaceAllString(path, "$1/$2.py"), compiledPython.MatchString(path)
}

// isPrivate reports whether a file has a secret, or seems to. path is where a simulated machine has
// it, and real where this machine does.
func isPrivate(known secret.Set, path, real string, mode fs.FileMode) bool {
	info, err := os.Stat(real)
	switch {
	case err != nil:
		return true
	case secret.IsPublic(path):
		return false
	case secret.IsPrivate(path, mode):
		return true
	case isPackaged(path, mode):
		return known.InLargeFile(real)
	case info.Size() > secret.MaxFileSize:
		return secret.IsFile(path) || known.InLargeFile(real)
	}
	if source, ok := pythonSource(real); ok {
		return isPrivate(known, source, source, mode)
	}
	content, err := os.ReadFile(real)
	return err != nil || known.InFile(path, string(content)) && !secret.IsCommitted(real, string(content))
}

// dropHashes removes the hashes of files with secrets from what a run depends on, since a short
// password could be guessed from one.
func dropHashes(out native.Outcome) {
	for path, f := range out.Files {
		if out.Depends[path] == "" || isPackaged(path, f.Mode) {
			continue
		}
		if f.StandIn != "" || secret.IsFile(path) || secret.IsPrivate(path, f.Mode) || len(secretsInFile(path, f.From, f.Mode)) > 0 {
			out.Depends[path] = fmt.Sprint(f.Size, " bytes")
		}
	}
}
