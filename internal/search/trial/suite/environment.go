package suite

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// A failure may depend on any variable, such as CI=true. So a new build gets the environment of the
// old one, and not that of the shell in which the user tests it.

var (
	// compilerSetting matches the variables that decide which code go and cargo compile.
	compilerSetting = regexp.MustCompile(`^(GOFLAGS|GOEXPERIMENT|CGO_ENABLED|RUSTFLAGS|CARGO_PROFILE_\w+)$`)
	// setByCargo matches the variables with which cargo describes a build to its tests.
	setByCargo = regexp.MustCompile(`^(CARGO(_\w+)?|OUT_DIR|LD_LIBRARY_PATH)$`)
	// location matches the variables that say where a machine has its software.
	location = regexp.MustCompile(`^((LD_LIBRARY_|PYTHON|NODE_|CLASS|GO|GEM_)?PATH|(\w+_)?HOME|(GO|PYENV_)ROOT|GO(MOD)?CACHE|TMPDIR|VIRTUAL_ENV|PERL5LIB)$`)
	// personal matches the variables that describe a user, a machine or a job in CI.
	personal = regexp.MustCompile(`USER|NAME$|VERSION$|SESSION|DISPLAY|TOOLCHAIN|^(GITHUB|RUNNER|CI|GITLAB|XDG|SSH|RIFT)_`)
)

// variablesOf returns the stored variables of a program by name.
func variablesOf(e history.Exec) map[string]string {
	all := make(map[string]string)
	for _, variable := range e.Env {
		name, value, _ := strings.Cut(variable, "=")
		all[name] = value
	}
	return all
}

// isCase reports whether a program comes from a regression case, which has only its [Settings].
func isCase(e history.Exec) bool { return e.Dir == "" }

// compiledLike returns the command of a build tool with the compiler's settings of an earlier
// build, if there is one.
func compiledLike(e history.Exec, old *history.Exec) history.Exec {
	if old == nil {
		return e
	}
	isSetting := func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return compilerSetting.MatchString(name) && !slices.Contains(old.Secrets, name)
	}
	if old.Env != nil {
		e.Env = slices.DeleteFunc(slices.Clone(e.Env), isSetting)
	}
	setEnv(&e, slices.Concat(e.Env, lists.Filter(old.Env, isSetting)))
	return e
}

// Settings returns those variables of a program that mean the same on any machine. It always has
// PWD, since an empty list is that of an earlier release, which recorded none.
func Settings(e history.Exec) []string { return append(lists.Filter(e.Env, isPortable), "PWD=.") }

func isPortable(variable string) bool {
	const longest = 64
	name, value, _ := strings.Cut(variable, "=")
	describes := personal.MatchString(name) && value != "true" || setByCargo.MatchString(name)
	return len(value) <= longest && !filepath.IsAbs(value) && !location.MatchString(name) && !describes
}

// WithEnvironment returns a new build with the environment of an old one. In another checkout or on
// another machine, it keeps the variables that say where its files are. reset names the variables
// that were different, and kept those that still are.
func WithEnvironment(e, old history.Exec) (_ history.Exec, reset, kept []string) {
	now, then := variablesOf(e), variablesOf(old)
	from, to := cmp.Or(old.TypedIn, old.Dir), cmp.Or(e.TypedIn, e.Dir)
	_, noHome := os.Stat(then["HOME"])
	moved := e.Dir != old.Dir || noHome != nil && then["HOME"] != now["HOME"]
	merged := e
	merged.Env, merged.Secrets, merged.Lengths = nil, nil, make(map[string]int)
	maps.Copy(merged.Lengths, e.Lengths)
	names := slices.AppendSeq(slices.AppendSeq(slices.Concat(e.Secrets, old.Secrets), maps.Keys(now)), maps.Keys(then))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		source, value, list := old, then[name], &reset
		if rest, ok := strings.CutPrefix(value+"/", from+"/"); ok && from != to && !isCase(old) {
			value = filepath.Join(to, rest)
		}
		unrecorded := isCase(old) && !HasVariable(old, name) && (old.Env == nil || slices.Contains(e.Secrets, name) || !isPortable(name+"="+now[name]))
		if name == "PWD" || unrecorded || moved && location.MatchString(name) || e.Runner == history.RustTests && setByCargo.MatchString(name) {
			source, value, list = e, now[name], &kept
		}
		if delete(merged.Lengths, name); slices.Contains(source.Secrets, name) {
			merged.Secrets = append(merged.Secrets, name)
		} else if HasVariable(source, name) {
			merged.Env = append(merged.Env, name+"="+value)
		}
		if length, ok := source.Lengths[name]; ok {
			merged.Lengths[name] = length
		}
		if (!isCase(old) || list == &reset) && (now[name] != then[name] || e.Lengths[name] != old.Lengths[name]) {
			*list = append(*list, name)
		}
	}
	slices.Sort(merged.Env)
	return merged, reset, kept
}
