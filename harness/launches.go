package harness

import (
	"path/filepath"
	"slices"
	"strings"

	"rift/internal/base/cli/shell"
	"rift/internal/base/secret"
)

// commandLine returns a launch as a shell command, without the known secrets and those that it
// recognizes in the launch.
func commandLine(l Launch, known secret.Set) string {
	all := slices.Clone(known)
	all.ScanArgs(l.Env)
	all.ScanArgs(l.Args)
	secrets := all.Redactor()
	var env []string
	for _, variable := range l.Env {
		if name, value, _ := strings.Cut(variable, "="); value != "" {
			env = append(env, name+"="+shell.Quote(secrets.Setting(name, value)))
		}
	}
	args := secrets.Args(l.Args)
	if l.Program != "" {
		args = slices.Insert(args, 0, filepath.Base(l.Program))
	}
	line := strings.Join(append(env, shell.Line(args)), " ")
	if l.Image != "" {
		line += "  # in the image " + l.Image
	}
	return strings.TrimSpace(line)
}
