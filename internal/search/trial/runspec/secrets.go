package runspec

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness"
	"rift/internal/base/lists"
	"rift/internal/base/secret"
	"rift/internal/systemfile"
)

// reveal restores the secrets in a saved system file. It takes each from its environment variable,
// or else from the current system file, or else from the variable that Compose would use.
func (k *kept) reveal(dir string) error {
	if len(k.Secrets) == 0 {
		return nil
	}
	current := currentSecrets(dir, k.File)
	var found secret.Set
	var missing []string
	for _, name := range k.Secrets {
		value, err := secret.FromEnv(name)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(current, func(s secret.Secret) bool { return s.Name == name }); value == "" && i >= 0 {
			value = current[i].Value
		}
		if value == "" {
			value = os.Getenv(name)
		}
		if value == "" {
			missing = append(missing, secret.Variable(name))
		}
		found = append(found, secret.Secret{Name: name, Value: value})
	}
	if len(missing) > 0 {
		return fmt.Errorf("%s: the run used secrets, which are not saved with it; set %s (or add the suffix _FILE and give a path); "+
			"for those that %s has, you can also run rift in its directory",
			dir, strings.Join(missing, ", "), filepath.Base(k.File.Path))
	}
	k.File = k.File.Revealed(found)
	return nil
}

// SecretsAround returns the secrets of the environment, and of the files that a system may read.
func SecretsAround(s harness.System) secret.Set { return secretsAround(fileOf(s)) }

func secretsAround(f systemfile.File) secret.Set {
	var files []string
	if IsSystemFile(f.Path) {
		files = slices.DeleteFunc(likelyInputs(f), func(path string) bool { return path == absolute(f.Path) })
	}
	return slices.Concat(secret.InEnvironment().Known, secret.OfPaths(files)).Beside(files)
}

// currentSecrets returns the secrets in the current version of a run's system file, or nil if it
// cannot be found.
func currentSecrets(dir string, recorded systemfile.File) secret.Set {
	name := filepath.Base(recorded.Path)
	paths := lists.Map(homes(dir, recorded.Path), func(home string) string { return filepath.Join(home, name) })
	for _, path := range append(paths, name) { // a bare name may be a built-in system
		if f, err := systemfile.Read(path); err == nil && f.Name == recorded.Name {
			return f.Knowing(secretsAround(f)).Secrets()
		}
	}
	return nil
}

// checkouts returns the directories below the current one that may hold its version of a system
// file, the one with the most similar path first.
func checkouts(systemFile string) (all []string) {
	for rest := filepath.Dir(systemFile); rest != ""; {
		_, rest, _ = strings.Cut(rest, "/")
		all = append(all, absolute("./"+rest))
	}
	return all
}

// homes returns the directories that may now hold a run's system file: those of the current
// checkout, its original one, and the parents of the run directory.
func homes(dir, systemFile string) []string {
	all := append(checkouts(systemFile), filepath.Dir(systemFile))
	for above, err := filepath.Abs(dir); err == nil && above != filepath.Dir(above); {
		above = filepath.Dir(above)
		all = append(all, above)
	}
	return all
}
