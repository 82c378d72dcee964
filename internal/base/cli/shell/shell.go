// Package shell formats commands that users can paste into a POSIX shell.
package shell

import (
	"strings"

	"rift/internal/base/lists"
)

// Line joins args into a command line, quoting them where needed.
func Line(args []string) string {
	return lists.Join(args, " ", Quote)
}

// Quote quotes arg if a shell would otherwise split or expand it.
func Quote(arg string) string {
	plain := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_./:,=+@%", r)
	}
	if arg != "" && strings.IndexFunc(arg, func(r rune) bool { return !plain(r) }) < 0 {
		return arg
	}
	return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
}
