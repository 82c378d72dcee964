package suite

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/secret"
)

// Files returns the files that a program is known to consist of without running it: the program
// itself, and those that its command and its check name. It leaves out files with secrets.
func Files(e history.Exec) []string {
	named := Command{Args: e.Typed, Check: e.Check, Dir: cmp.Or(e.TypedIn, e.Dir)}.namedFiles()
	return append(slices.DeleteFunc(named, func(path string) bool {
		info, err := os.Stat(path)
		isOfMachine := strings.HasPrefix(path, "/proc/") || strings.HasPrefix(path, "/sys/")
		return err != nil || !info.Mode().IsRegular() || info.Size() > secret.MaxFileSize || isOfMachine ||
			secret.IsFile(path) || len(secret.OfPaths([]string{path})) > 0
	}), cmp.Or(e.Program, e.Path))
}

// readByLibraries matches the variables that affect a program even if it does not mention them.
var readByLibraries = regexp.MustCompile(`^(CI|TZ|LANG|LC_\w+|PYTHONHASHSEED|PYTEST_\w+|NODE_ENV|NODE_OPTIONS)$`)

// relevant caches the results of [Relevant], since a soak asks before each of its runs.
var relevant sync.Map

// Relevant returns those of a program's [Settings] that are likely to affect it: the settings of
// compilers and libraries, and the variables that its command, its check, its [Files] or any file
// in its Git checkout mention. A path in the command's directory counts as a setting too.
func Relevant(e history.Exec) []string {
	key := fmt.Sprintf("%q", [][]string{e.Typed, e.Env, {e.Check, e.Dir, e.Path, e.Program}})
	if known, ok := relevant.Load(key); ok {
		return known.([]string)
	}
	texts := [][]byte{[]byte(strings.Join(e.Typed, " ") + " " + e.Check)}
	for _, path := range Files(e) {
		content, _ := os.ReadFile(path) // then it mentions nothing
		texts = append(texts, content)
	}
	dir := cmp.Or(e.TypedIn, e.Dir)
	settings := settingsIn(dir, e.Env)
	texts = append(texts, mentionedInGit(dir, lists.Map(settings, nameOf)))
	found := lists.Filter(settings, func(variable string) bool {
		name := nameOf(variable)
		return compilerSetting.MatchString(name) || readByLibraries.MatchString(name) ||
			slices.ContainsFunc(texts, func(text []byte) bool { return bytes.Contains(text, []byte(name)) })
	})
	relevant.Store(key, found)
	return found
}

// settingsIn returns the variables that mean the same in any clone of a directory.
func settingsIn(dir string, variables []string) []string {
	return lists.Filter(variables, func(variable string) bool { return isPortable(strings.Replace(variable, "="+dir+"/", "=", 1)) })
}

func nameOf(variable string) string {
	name, _, _ := strings.Cut(variable, "=")
	return name
}

// mentionedInGit returns a line for each mention of some names in the files that Git tracks below a
// directory. It returns nothing outside a checkout.
func mentionedInGit(dir string, names []string) []byte {
	if len(names) == 0 {
		return nil
	}
	grep := exec.Command("git", "-C", dir, "grep", "-I", "-h", "--only-matching", "--word-regexp", "--fixed-strings", "--no-color", "--no-line-number", "-f", "-")
	grep.Stdin = strings.NewReader(strings.Join(names, "\n"))
	found, _ := grep.Output() // it also fails if there is no mention
	return found
}
