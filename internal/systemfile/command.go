package systemfile

import (
	"slices"

	"rift/internal/base/yamlconf"
)

// HasCommand reports whether a file describes a command to test, rather than a system with nodes.
func HasCommand(path string) bool {
	text, _ := readText(path) // Read reports the error
	root, _ := yamlconf.NewReader(path).Parse(text)
	return root != nil && yamlconf.IsMapping(root) && slices.ContainsFunc(yamlconf.Entries(root), func(e yamlconf.Entry) bool { return e.Name == "command" })
}

// command completes a file that describes a command.
func (r *reader) command(f *File, given Command) {
	others := slices.DeleteFunc(yamlconf.Names(systemFields), func(name string) bool { return slices.Contains([]string{"command", "check", "name", "doc"}, name) })
	r.forbid("", others, "not allowed next to command, which runs without nodes or clients")
	switch {
	case given.Script != "":
		f.Command = []string{"sh", "-c", given.Script}
	case len(given.Args) > 0:
		f.Command = given.Args
	case !r.Failed("command"):
		r.Errorf("command", "must be a list of words, such as [go, test, ./...], or a script")
	}
}
