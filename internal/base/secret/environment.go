package secret

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
)

var (
	// harmlessName matches the variables of the system, of toolchains and of CI services that are
	// known to hold no secret. docs/reference/secrets.md summarizes them.
	harmlessName = regexp.MustCompile(`^(` + strings.Join(strings.Fields(`
		PATH HOME PWD OLDPWD USER LOGNAME SHELL HOSTNAME TMPDIR TMP TEMP TZ LANG LANGUAGE
		LC_(ALL|COLLATE|CTYPE|MESSAGES|MONETARY|NUMERIC|TIME) XDG_\w+_(HOME|DIRS?)
		TERM COLORTERM COLUMNS LINES LS_COLORS NO_COLOR EDITOR VISUAL PAGER DISPLAY DEBIAN_FRONTEND
		LD_(LIBRARY_PATH|PRELOAD) GLIBC_TUNABLES MALLOC_(CONF|ARENA_MAX|PERTURB_) (A|L|M|T|UB)SAN_OPTIONS
		CC CXX AR GCCGO PKG_CONFIG (CGO_)?(C|CXX|CPP|F|LD)FLAGS MFLAGS MAKELEVEL SOURCE_DATE_EPOCH
		\w+_NUM_THREADS OPENBLAS_(CORETYPE|L2_SIZE)
		GO(ROOT|PATH|BIN|OS|ARCH|AMD64|FLAGS|DEBUG|GC|MAXPROCS|MEMLIMIT|TRACEBACK|RACE|EXPERIMENT|TOOLCHAIN|CACHE|MODCACHE)
		RUST_(BACKTRACE|LOG|MIN_STACK|TEST_\w+) RUSTFLAGS RUSTUP_(HOME|TOOLCHAIN) OUT_DIR
		CARGO CARGO_(HOME|TARGET_DIR|TERM_COLOR|MANIFEST_\w+|PKG_\w+)
		PYTHON(PATH|HOME|HASHSEED|WARNINGS|IOENCODING|MALLOC) PYTEST_(ADDOPTS|PLUGINS) PYENV_(ROOT|VERSION)
		VIRTUAL_ENV DJANGO_SETTINGS_MODULE NODE_(ENV|PATH|OPTIONS) JAVA_(HOME|TOOL_OPTIONS) CLASSPATH
		GEM_(HOME|PATH) RUBY(LIB|OPT) RAILS_ENV PERL5LIB
		GITHUB_(REPOSITORY(_OWNER)?|SHA|REF(_NAME)?|(HEAD|BASE)_REF|WORKFLOW|JOB|RUN_ID|(TRIGGERING_)?ACTOR|(SERVER|API)_URL)
		CI_(PROJECT_(NAME|PATH|NAMESPACE)|COMMIT_(SHA|REF_NAME)|JOB_(ID|NAME)|SERVER_URL)`), "|") + `)$`)
	// doubtfulName matches the variables in which even a plain word or a number may be a secret.
	doubtfulName = regexp.MustCompile(`PASS|PWD|SECRET|CRED|(^|_)(KEY|PIN|OTP|CODE|LOGIN|AUTH|PW|SESSION|SIGNATURE|WEBHOOK|CARD)(_|$)`)
	// buildName matches the variables that identify a build. Programs often contain their values.
	buildName = regexp.MustCompile(`(^|_)(SHA\d*|COMMIT|REV|REVISION|BRANCH|REF|ARCH|TARGET|PLATFORM|SEED|DATE)$`)
)

// IsHarmless reports whether the value of an environment variable may be stored: it is an ordinary
// setting, a path that exists or the value of a well-known variable, and it has no secret in it.
func (s Set) IsHarmless(name, value string) bool {
	if declares(PublicVariable, name) {
		return true
	} else if Is(name, value) || !isFamiliar(name, value) {
		return false
	}
	all := slices.Clone(s)
	if all.Scan(name, value); account.MatchString(name + "=" + value) {
		all.Scan(name, name+"="+value)
	}
	return len(all) == len(s) && !slices.ContainsFunc(find(all.forms(), name+"="+value, plainWord), func(found span) bool {
		return found.from > len(name) && (found.form.strength != plainWord || !harmlessName.MatchString(name) || found.isAnnounced(name+"="+value))
	})
}

func isFamiliar(name, value string) bool {
	const shortestPIN = 4
	if len(value) <= 1 || switchValue.MatchString(value) || harmlessName.MatchString(name) ||
		isSetting(value) && (!doubtfulName.MatchString(normalize(name)) || plainName.MatchString(normalize(name)) || len(value) < shortestPIN) {
		return true
	}
	return !slices.ContainsFunc(filepath.SplitList(value), func(path string) bool {
		if !filepath.IsAbs(path) {
			return true
		}
		_, err := os.Lstat(path)
		return err != nil
	})
}

// An Environment has the secrets among some variables.
type Environment struct {
	// Known has those that are recognized by their names, their context or their random look.
	Known Set
	// Possible has the other values that could be passwords. They are only redacted, since leaving
	// out each file that has one would spoil too many replays.
	Possible Set
}

// InVariables returns the secrets among variables of the form NAME=VALUE.
func InVariables(variables []string) (e Environment) {
	variables = slices.Sorted(slices.Values(variables))
	var paths string // the name of a directory may look random too
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		if given, ok := strings.CutPrefix(name, variablePrefix); ok {
			given = strings.TrimSuffix(given, "_FILE")
			value, _ = FromEnv(given) // the error is reported where the value is needed
			e.Known.Add(given, value)
		} else if Is(name, value) {
			e.Known.Add(name, value)
		} else if filepath.IsAbs(value) && isFamiliar(name, value) {
			paths += value + "\n"
		}
	}
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		if declares(PublicVariable, name) {
			continue
		}
		var inside Set
		if inside.Scan("key", value); account.MatchString(variable) {
			inside.Scan("key", variable)
		}
		if Is(name, value) && Credential(value) != value {
			inside.Add("credential", Credential(value))
		}
		for _, s := range inside {
			e.Known.Add(name+"_"+s.Name, s.Value)
		}
		if IsPlain(name, value) || buildName.MatchString(name) || isFamiliar(name, value) || strings.Contains(paths, value) {
			continue
		}
		for _, word := range generatedIn(value) {
			if word == value {
				e.Known.Add(name, word)
			} else if len(inside) == 0 && !strings.Contains(paths, word) && !isWords(word) && !isProse(value) {
				e.Known.Add(name+"_PART", word)
			}
		}
		if isUnusual(value) {
			e.Possible.Add(name, value)
		}
	}
	return e
}

// own caches the result of InEnvironment, which each run needs.
var own struct {
	sync.Mutex
	variables []string
	Environment
}

// InEnvironment returns the secrets in the environment of this process.
func InEnvironment() Environment {
	own.Lock()
	defer own.Unlock()
	if now := os.Environ(); !slices.Equal(now, own.variables) {
		own.variables, own.Environment = now, InVariables(now)
	}
	return Environment{slices.Clone(own.Known), slices.Clone(own.Possible)}
}
