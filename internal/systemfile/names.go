package systemfile

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"rift/checker/txn"
	"rift/nemesis"
	"rift/workloads"
)

// matching is a text that follows a pattern.
func matching(what, pattern string) value[string] {
	is := regexp.MustCompile("^(?:" + pattern + ")$")
	return scalar(what, map[string]any{"type": "string", "pattern": is.String()},
		func(s string) (string, bool) { return s, is.MatchString(s) })
}

var (
	systemName   = matching("letters, digits, - and _", `[A-Za-z0-9][A-Za-z0-9_-]*`)
	roleName     = matching("a name of small letters, digits and -", `[a-z][a-z0-9-]*`)
	optionName   = matching("a name of letters, digits, - and _", `[A-Za-z][A-Za-z0-9_-]*`)
	faultName    = matching("a name of small letters, digits and -", `[a-z][a-z0-9-]*`)
	variableName = matching("a name of letters, digits and _", `[A-Za-z_][A-Za-z0-9_]*`)
	packageName  = matching("the name of a Debian package", `[a-z0-9][a-z0-9+.-]+(?:=\S+)?`)
	volume       = matching("the full path of a folder, such as /var/lib/redis", `/[^:]+`)

	signal = value[string]{
		"a signal such as SIGINT",
		map[string]any{"enum": signals},
		func(r *reader, field string, n *yaml.Node) string {
			given := *target(n)
			given.Value = "SIG" + strings.TrimPrefix(strings.ToUpper(given.Value), "SIG")
			return oneOf(signals...).read(r, field, &given)
		},
	}
	signals = []string{"SIGTERM", "SIGINT", "SIGQUIT", "SIGHUP", "SIGUSR1", "SIGUSR2", "SIGWINCH", "SIGKILL"}

	durability = scalar("true, false or OPTION=VALUE", map[string]any{"type": []string{"boolean", "string"}, "pattern": "="},
		func(s string) (string, bool) { return s, s == "true" || s == "false" || strings.Contains(s, "=") })

	isolationLevel = called("an isolation level, such as snapshot-isolation", oneOf(levels()...))
	function       = oneOf(functions()...)
)

// levels are the isolation levels by which transactions are judged.
func levels() (all []string) {
	for _, m := range txn.Models() {
		all = append(all, string(m))
	}
	return all
}

// kinds are the kinds of fault.
func kinds() (all []string) {
	for _, k := range nemesis.Kinds {
		all = append(all, k.Name)
	}
	return all
}

// functions are what workloads ask of clients, and what clients may do besides.
func functions() []string {
	all := []string{"setup", "view"}
	for _, w := range workloads.All {
		all = slices.Concat(all, w.Needs, w.Optional)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// defaultName returns the file's name without its ending, as a system's name. A
// Compose file is called after its folder.
func defaultName(path string) string {
	name, _, _ := strings.Cut(strings.TrimLeft(filepath.Base(path), "."), ".")
	if strings.HasSuffix(name, "compose") {
		if absolute, err := filepath.Abs(path); err == nil {
			name = filepath.Base(filepath.Dir(absolute))
		}
	}
	return NameFor(name)
}

// NameFor returns a name for a system: the text in letters that a name may have.
func NameFor(text string) string {
	name := strings.Trim(strings.Map(func(c rune) rune {
		if c < 0x80 && systemNameLetter(byte(c)) {
			return c
		}
		return '-'
	}, text), "-_")
	if name == "" {
		return "system"
	}
	return name
}

func systemNameLetter(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_'
}
