package harness

import (
	"path/filepath"
	"slices"
	"strings"

	"rift/internal/base/cli/shell"
	"rift/internal/base/secret"
)

// hidden takes the place of a secret in a command line.
const hidden = "[redacted]"

// commandLine returns a launch as a shell command, without secrets. The redactor may be nil.
func commandLine(l Launch, secrets *secret.Redactor) string {
	var env []string
	for _, variable := range l.Env {
		if name, value, _ := strings.Cut(variable, "="); secret.IsName(name) {
			env = append(env, name+"="+shell.Quote(hidden))
		} else if value != "" {
			env = append(env, name+"="+shell.Quote(redact(value, secrets)))
		}
	}
	args := slices.Clone(l.Args)
	for i, arg := range l.Args {
		switch name, _, hasValue := strings.Cut(arg, "="); {
		case hasValue && secret.IsName(name):
			args[i] = name + "=" + hidden
		case i > 0 && isSecretFlag(l.Args[i-1]) && secret.Is(l.Args[i-1], arg) && !strings.HasPrefix(arg, "-"):
			args[i] = hidden
		default:
			args[i] = redact(arg, secrets)
		}
	}
	if l.Program != "" {
		args = slices.Insert(args, 0, filepath.Base(l.Program))
	}
	line := strings.Join(append(env, shell.Line(args)), " ")
	if l.Image != "" {
		line += "  # in the image " + l.Image
	}
	return strings.TrimSpace(line)
}

func isSecretFlag(arg string) bool {
	return strings.HasPrefix(arg, "-") && !strings.Contains(arg, "=") && secret.IsName(arg)
}

func redact(text string, secrets *secret.Redactor) string {
	if secrets == nil {
		return text
	}
	return secrets.Text(text)
}
