package secret

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/internal/base/lists"
)

// The variables in which users list what is secret and what is not. Each has patterns, separated by
// commas, for the names of variables, flags and settings, and for the ends of paths.
const (
	SecretsVariable = "RIFT_SECRETS"
	PublicVariable  = "RIFT_NOT_SECRET"
)

func patternsOf(variable string) []string {
	return lists.Map(strings.FieldsFunc(os.Getenv(variable), func(c rune) bool { return c == ',' || c == '\n' }), strings.TrimSpace)
}

// matches reports whether a name matches a pattern. A malformed pattern matches only itself.
func matches(pattern, name string) bool {
	ok, _ := filepath.Match(pattern, name)
	return ok || pattern == name
}

var separators = strings.NewReplacer("-", "_", ".", "_")

// declares reports whether one of the two variables lists the name of a setting.
func declares(variable, name string) bool {
	if name == SecretsVariable || name == PublicVariable {
		return variable == PublicVariable
	}
	return slices.ContainsFunc(patternsOf(variable), func(pattern string) bool {
		isExtension := strings.HasPrefix(pattern, "*.") // *.key is not about API_KEY
		return !isExtension && matches(strings.ToUpper(separators.Replace(strings.TrimLeft(pattern, "-"))), normalize(name))
	})
}

// declaresFile reports whether one of the two variables lists a file, or a directory above it.
func declaresFile(variable, file string) bool {
	return slices.ContainsFunc(patternsOf(variable), func(pattern string) bool {
		parts, isDir := strings.Split(file, "/"), strings.Contains(pattern, "/")
		pattern = filepath.Clean(pattern)
		depth := 1 + strings.Count(pattern, "/")
		for end := len(parts); end >= depth && (isDir || end == len(parts)); end-- {
			if matches(pattern, strings.Join(parts[end-depth:end], "/")) {
				return true
			}
		}
		return false
	})
}

// IsPublic reports whether the user has declared that a file has no secret.
func IsPublic(file string) bool { return declaresFile(PublicVariable, file) }
