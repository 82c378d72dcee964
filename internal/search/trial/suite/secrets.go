package suite

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/base/secret"
	"rift/internal/systemfile"
)

// This file keeps secrets out of a [history.Exec], so that it can be stored as it is. Their values
// stay in Rift's environment, which workers inherit, until [ForRun] puts them back.

// Concealed returns the command with placeholders for the secrets in its arguments and its check.
// It adds those secrets to the environment of this process.
func (c Command) Concealed() (Command, error) {
	all := c.secrets()
	c.Args, c.Check = all.ConcealArgs(c.Args), all.Conceal("", c.Check)
	for _, name := range placeholders(c.Check, c.Args) {
		if value, _ := lookup(name); all.Get(name) != "" && all.Get(name) != value {
			if err := os.Setenv(secret.Variable(name), all.Get(name)); err != nil {
				return c, fmt.Errorf("pass the secret %s to the command: %w", name, err)
			}
		}
	}
	return c, nil
}

// secrets returns those of the command line, of the files that it names, and of the environment.
func (c Command) secrets() secret.Set {
	const shortest = 4 // in a script, pass=0 is not a password
	var own secret.Set
	own.ScanArgs(c.Args)
	own.Scan("key", c.Check)
	isInFileName := func(s secret.Secret) bool {
		return slices.ContainsFunc(c.Args, func(arg string) bool { // a run keeps the names of its files anyway
			_, missing := os.Lstat(arg)
			return missing == nil && strings.Contains(arg, s.Value)
		})
	}
	all := slices.DeleteFunc(secret.InEnvironment().Known, isInFileName)
	for _, s := range slices.Concat(own, slices.DeleteFunc(secret.OfPaths(c.namedFiles()), isInFileName)) {
		all.Add("arg "+s.Name, s.Value)
	}
	return slices.DeleteFunc(all, func(s secret.Secret) bool { return len(s.Value) < shortest })
}

// pathLike matches the words of a command line that may be paths.
var pathLike = regexp.MustCompile(`[\w./+-]+`)

// namedFiles returns the paths that the words of the command and its check would be.
func (c Command) namedFiles() []string {
	return lists.Map(pathLike.FindAllString(strings.Join(c.Args, " ")+" "+c.Check, -1), func(word string) string {
		if filepath.IsAbs(word) {
			return word
		}
		return filepath.Join(c.Dir, word)
	})
}

// placeholders returns the names of the secrets in a check and in some arguments.
func placeholders(check string, args []string) []string {
	return secret.Names(check + " " + strings.Join(args, " "))
}

// revealed is the inverse of Concealed. It also returns the secrets that it has restored.
func (c Command) revealed() (_ Command, used secret.Set, _ error) {
	for _, name := range placeholders(c.Check, c.Args) {
		if _, err := secret.FromEnv(name); err != nil {
			return c, nil, usage.Wrap(err)
		}
		value, ok := lookup(name)
		if !ok {
			return c, nil, usage.Errorf("%s stands for a secret that was not stored; set $%s to its value", secret.Placeholder(name), secret.Variable(name))
		}
		used = append(used, secret.Secret{Name: name, Value: value})
	}
	c.Args, c.Check = used.RevealArgs(c.Args), used.Reveal(c.Check)
	return c, used, nil
}

// lookup returns the value that Rift's environment has for a placeholder.
func lookup(name string) (value string, ok bool) {
	if value, _ = secret.FromEnv(name); value == "" { // a file that cannot be read counts as missing
		value = secret.InEnvironment().Known.Get(name)
	}
	if value == "" {
		value = os.Getenv(name)
	}
	return value, value != ""
}

// conceal removes the given secrets from the arguments of a program that has been built, and from
// its environment all values that are not known to be harmless.
func conceal(e *history.Exec, used secret.Set) error {
	e.Args, e.Typed, e.Check = used.ConcealArgs(e.Args), used.ConcealArgs(e.Typed), used.Conceal("", e.Check)
	e.Lengths = make(map[string]int)
	for _, s := range used {
		e.Lengths[secret.Placeholder(s.Name)] = len(s.Value)
	}
	variables := e.Env
	known := slices.Concat(used, secret.InVariables(variables).Known)
	e.Env = nil
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		// No replay could find a variable that the build tool has set.
		_, inherited := os.LookupEnv(name)
		if known.IsHarmless(name, value) || !inherited && !secret.Is(name, value) && !known.In(value) {
			e.Env = append(e.Env, variable)
			continue
		}
		e.Secrets, e.Lengths[name] = append(e.Secrets, name), len(value)
		if os.Getenv(name) != value {
			if err := os.Setenv(secret.Variable(name), value); err != nil {
				return fmt.Errorf("pass $%s to the command: %w", name, err)
			}
		}
	}
	return nil
}

// maxLength is the most bytes that Linux accepts for an argument or a variable.
const maxLength = 128 << 10

// reveal returns a program with the values that were not stored, and the variables that would
// supply those which it lacks. A value of another length is not the run's, and would move the
// program's memory. So it gives way to a stand-in, unless the user has given it for this purpose.
func reveal(e history.Exec) (_ history.Exec, used secret.Set, lacks []string) {
	choose := func(name, key, variable, value string) string {
		if given, _ := secret.FromEnv(name); given != "" { // as in lookup
			return given
		}
		if length, recorded := e.Lengths[key]; value == "" || recorded && length != len(value) {
			lacks, value = append(lacks, variable), secret.StandIn(min(max(length, 0), maxLength))
		}
		return value
	}
	e.Env = slices.Clone(e.Env)
	for _, name := range e.Secrets {
		if value := choose(name, name, name, os.Getenv(name)); value != "" {
			e.Env = append(e.Env, name+"="+value)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(e.Lengths)) {
		for _, name := range secret.Names(key) {
			value, ok := lookup(name)
			if !ok && e.File != "" {
				f, _ := systemfile.Read(e.File) // or the secret is missing
				value = Command{Args: f.Command, Check: f.Check, Dir: filepath.Dir(e.File)}.secrets().Get(name)
			}
			used = append(used, secret.Secret{Name: name, Value: choose(name, key, secret.Variable(name), value)})
		}
	}
	e.Args, e.Check = used.RevealArgs(e.Args), used.Reveal(e.Check)
	return e, used, lacks
}

// Secrets returns the secrets that [ForRun] puts into the arguments and the check of a program.
func Secrets(e history.Exec) secret.Set {
	_, used, _ := reveal(e)
	return slices.DeleteFunc(used, func(s secret.Secret) bool { return s.Value == secret.StandIn(len(s.Value)) })
}

// Lacks returns the variables that must be set for a program to get the values that it had when it
// was built. [ForRun] gives it stand-ins for those.
func Lacks(e history.Exec) []string {
	_, _, lacks := reveal(e)
	return lacks
}
