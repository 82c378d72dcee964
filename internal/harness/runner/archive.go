package runner

import (
	"fmt"
	"os"
	"regexp"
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
	known := secret.Of(made.secrets...)
	if err := native.SaveFiles(made.dir, made.files, func(path, real string) bool { return isPrivate(known, path, real) }); err != nil {
		return fmt.Errorf("save the files that the run has used: %w", err)
	}
	return nil
}

var (
	// packaged matches the paths of installed software, whose names and text often mention secrets
	// without having any.
	packaged = regexp.MustCompile(`^/(usr|lib\w*|s?bin|nix|snap)/|/(node_modules|site-packages|gems|lib/python[\d.]+)/`)
	// public matches the system's settings of that kind.
	public = regexp.MustCompile(`^/etc/(passwd$|(ssl|pki/tls)/(openssl\.cnf$|certs/)|java[^/]*/security/java\.)`)
	// compiledPython matches a cache file, and the parts of its source's path.
	compiledPython = regexp.MustCompile(`^(.*)/__pycache__/([^/.]+)\.[^/]*pyc$`)
)

// isPrivate reports whether a file has a secret, or seems to. path is where a simulated machine has
// it, and real where this machine does.
func isPrivate(known secret.Set, path, real string) bool {
	const maxScanned = 8 << 20
	info, err := os.Stat(real)
	if err != nil {
		return true
	}
	isPackaged := (packaged.MatchString(path) && !strings.Contains(path, "/etc/") || public.MatchString(path)) && info.Mode()&0o004 != 0
	if isPackaged && len(known) == 0 {
		return false
	}
	if info.Size() > maxScanned {
		return !isPackaged && secret.IsFile(path)
	}
	content, err := os.ReadFile(real)
	switch m := compiledPython.FindStringSubmatch(real); {
	case err != nil:
		return true
	case isPackaged:
		return known.In(string(content))
	case m != nil:
		return isPrivate(known, m[2]+".py", m[1]+"/"+m[2]+".py")
	}
	return known.InFile(path, string(content))
}
