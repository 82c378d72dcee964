package systemfile

import (
	"os"
	"slices"
	"strings"

	"rift/internal/base/secret"
)

// This file lets a system file use the secrets in Rift's environment, such as a token of a CI job.
// Other variables stay out, since a run would depend on them without anybody noticing.

// imports reports whether a variable that the file does not define is a secret in the environment.
// If so, the file gets that variable.
func (r *reader) imports(reference string) bool {
	name := strings.Trim(reference, "${}")
	value := os.Getenv(name)
	isSecret := secret.IsName(name) && value != "" || secret.InEnvironment().Known.Get(name) != ""
	if !isSecret || name != VariableFor(name) {
		return false
	}
	if !slices.ContainsFunc(r.imported, func(s secret.Secret) bool { return s.Name == name }) {
		r.imported = append(r.imported, secret.Secret{Name: name, Value: value})
	}
	return true
}

// importPasswords replaces each password of a built-in client that is only a variable's name. In
// any other password, a dollar sign is literal.
func (r *reader) importPasswords(f *File) {
	replace := func(field string, password *string) {
		name := strings.Trim(*password, "${}")
		switch {
		case reference.FindString(*password) != *password || name == "" || name != VariableFor(name):
		case r.imports(name):
			*password = os.Getenv(name)
		case secret.IsName(name):
			r.Errorf(field, "%v", unknownVariable(*password, nil))
		}
	}
	for _, role := range append(f.Containers(), Role{SQL: f.Client.SQL, Redis: f.Client.Redis}) {
		if role.SQL != nil {
			replace("sql.password", &role.SQL.Password)
		}
		if role.Redis != nil {
			replace("redis.password", &role.Redis.Password)
		}
	}
}

// addImported gives a file the variables that it takes from the environment. Each becomes an
// option, which makes it available wherever variables are, and keeps its value out of stored runs.
func (r *reader) addImported(f *File) {
	r.importPasswords(f)
	defined := f.OptionVariables(nil)
	slices.SortFunc(r.imported, func(a, b secret.Secret) int { return strings.Compare(a.Name, b.Name) })
	for _, s := range r.imported {
		f.Given = append(f.Given, s)
		if _, taken := defined[s.Name]; !taken {
			name := strings.ToLower(strings.ReplaceAll(s.Name, "_", "-"))
			f.Options = append(f.Options, Option{Name: name, Default: s.Value, Doc: "$" + s.Name + " from the environment"})
		}
	}
}
