package systemfile

import (
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"rift/internal/base/container/containerspec"
	"rift/internal/base/secret"
)

// Secrets returns the file's secrets, both those from outside (see [File.Given]) and those written
// in it. Their names are stable as long as the file does not change.
func (f File) Secrets() secret.Set {
	var all secret.Set
	for _, s := range f.Given {
		used := false
		f.rewrite(func(key, text string) string {
			used = used || secret.Set{s}.Conceal(key, text) != text
			return text
		})
		if used {
			all.Add(s.Name, s.Value)
		}
	}
	for _, r := range f.Containers() {
		r.findSecrets(&all)
	}
	f.Client.findSecrets(&all)
	f.findAdminSecrets(&all)
	for _, a := range f.Actions() {
		Role{Run: a.Run, Env: a.HTTP.Headers}.findSecrets(&all)
	}
	for _, o := range f.Options {
		if len(o.Allowed) == 0 && secret.Is(o.Name, o.Default) {
			all.Add(o.Name, o.Default)
		}
	}
	scanned := make(map[string]bool) // nodes have the same files
	f.rewrite(func(key, text string) string {
		if strings.HasPrefix(key, "-") && !strings.ContainsAny(key+text, "= \n") {
			text = key + " " + text
		}
		if !scanned[text] && containerspec.Content(text).IsText() {
			all.Scan(key, text)
		}
		scanned[text] = true
		return ""
	})
	return all
}

// Knowing returns a copy of the file that also takes some values from elsewhere for secrets, as far
// as it has them. Its own secrets keep their names.
func (f File) Knowing(others secret.Set) File {
	var texts strings.Builder
	f.rewrite(func(_, text string) string {
		texts.WriteString(text + "\n")
		return text
	})
	all := f.Secrets()
	own := len(all)
	for _, s := range others {
		if (secret.Set{s}).In(texts.String()) {
			all.Add(s.Name, s.Value)
		}
	}
	f.Given = slices.Concat(f.Given, all[own:])
	return f
}

// IsSecret reports whether a value of the option is or has a secret. One from Allowed has none.
func (o Option) IsSecret(value string) bool {
	var inside secret.Set
	inside.Scan(o.Name, value)
	return len(o.Allowed) == 0 && (secret.Is(o.Name, value) || len(inside) > 0 || value == secret.Placeholder(secret.OptionName(o.Name)))
}

// addTemplate adds the value of a setting if its name calls it a secret, and it uses no variables.
func addTemplate(all *secret.Set, name, template string) {
	if value, err := Expand(secret.Credential(template), nil); err == nil && secret.Is(name, value) {
		all.Add(name, value)
	}
}

func (r Role) findSecrets(all *secret.Set) {
	Client{SQL: r.SQL, Redis: r.Redis}.findSecrets(all)
	for _, name := range slices.Sorted(maps.Keys(r.Env)) {
		addTemplate(all, name, r.Env[name])
	}
	for _, c := range []Command{r.Run, r.First, r.Ready} {
		for i := 1; i < len(c.Args); i++ {
			if flag := c.Args[i-1]; strings.HasPrefix(flag, "-") && !strings.Contains(flag, "=") && !strings.HasPrefix(c.Args[i], "-") {
				addTemplate(all, flag, c.Args[i])
			}
		}
	}
	for _, path := range slices.Sorted(maps.Keys(r.Files)) {
		if text, err := Expand(r.Files[path], nil); err == nil && secret.IsFile(path) {
			all.Add(baseName(path), text)
		}
	}
	for _, m := range r.Container.Mounts {
		for _, f := range m.Files {
			if path := m.Target + "/" + f.Path; f.Mode.IsRegular() && (secret.IsFile(baseName(path)) || secret.IsPrivate(baseName(path), f.Mode)) {
				all.Add(baseName(path), string(f.Content))
			}
		}
	}
	if r.Build != nil {
		for _, name := range slices.Sorted(maps.Keys(r.Build.Args)) {
			addTemplate(all, name, escape(r.Build.Args[name]))
		}
	}
}

func (f File) findAdminSecrets(all *secret.Set) {
	procedures := f.Procedures()
	for _, field := range slices.Sorted(maps.Keys(procedures)) {
		for _, step := range procedures[field] {
			Role{Run: step.Run, Env: step.HTTP.Headers}.findSecrets(all)
		}
	}
	if m := f.Members; m != nil {
		Role{Run: m.Run, Env: m.Env}.findSecrets(all)
	}
	if f.Backup != nil {
		Role{Run: f.Backup.Restore}.findSecrets(all)
	}
}

func (c Client) findSecrets(all *secret.Set) {
	for _, p := range Protocols {
		if p.password != nil && p.selected(c) {
			all.Add(p.Field+".password", p.password(c))
		}
	}
	if c.TLS != nil {
		all.Add("tls.key", c.TLS.Key)
	}
	for _, function := range slices.Sorted(maps.Keys(c.HTTP)) {
		headers := c.HTTP[function].Headers
		for _, name := range slices.Sorted(maps.Keys(headers)) {
			addTemplate(all, name, headers[name])
		}
	}
}

// Concealed returns a copy of the file with placeholders for its secrets, and their names.
func (f File) Concealed() (_ File, names []string) {
	all := f.Secrets()
	f = f.rewrite(func(key, text string) string {
		text = all.Conceal(key, text)
		names = append(names, secret.Names(text)...)
		return text
	})
	slices.Sort(names)
	f.Given = nil
	return f, slices.Compact(names)
}

// Revealed returns a copy of a concealed file with the secrets restored.
func (f File) Revealed(secrets secret.Set) File {
	f = f.rewrite(func(_, text string) string { return secrets.Reveal(text) })
	f.Given = secrets
	return f
}

// structural are the fields that name things, and so hold no secret even if one reads the same.
var structural = strings.Fields(`File.Path File.Name File.Clients File.Upgrade File.Warnings File.Given File.Survives
	File.FixedIPs Role.Name Role.Names Role.Program Role.Image Role.Pin Role.Dockerfile Role.Debian Role.Volumes
	Role.User Role.Entrypoint Options.Hostname Options.WorkDir Mount.Target Mount.Source Mount.Volume Mount.Subpath
	Mount.Place Build.Name Build.Context Client.Functions Option.Name Fault.Name SQL.Protocol Request.Method
	Operation.Name Operation.Except File.Vary File.Templates File.Exempt File.Dependencies Action.Role Action.Function
	OwnOperation.OwnOperation Check.Check Role.Service Role.Buckets Client.Proto
	Kubernetes.Manifests Kubernetes.Chart Kubernetes.Values Kubernetes.Pods File.Design`)

// rewrite returns a deep copy of the file in which each string that may hold a secret is replaced.
// Key is the name of the string's field, entry or file, or the flag before it.
func (f File) rewrite(with func(key, text string) string) File {
	rewriteValue(reflect.ValueOf(&f).Elem(), "", with)
	return f
}

func rewriteValue(v reflect.Value, key string, with func(key, text string) string) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(with(key, v.String()))
	case reflect.Pointer:
		if !v.IsNil() {
			v.Set(copyOf(v.Elem()).Addr())
			rewriteValue(v.Elem(), key, with)
		}
	case reflect.Slice:
		old := copyOf(v)
		v.Set(reflect.AppendSlice(old.Slice3(0, 0, 0), old))
		for i := range v.Len() {
			if i > 0 && old.Index(i).Kind() == reflect.String {
				key = old.Index(i - 1).String()
			}
			rewriteValue(v.Index(i), key, with)
		}
	case reflect.Map:
		if old := copyOf(v); !old.IsNil() {
			names := old.MapKeys()
			slices.SortFunc(names, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
			v.Set(reflect.MakeMap(v.Type()))
			for _, name := range names {
				entry := copyOf(old.MapIndex(name))
				rewriteValue(entry, name.String(), with)
				v.SetMapIndex(name, entry)
			}
		}
	case reflect.Struct:
		rewriteFields(v, key, with)
	}
}

func rewriteFields(v reflect.Value, outer string, with func(key, text string) string) {
	for field, value := range v.Fields() {
		key := field.Name
		switch s := v.Interface().(type) {
		case Option:
			key = s.Name
		case containerspec.Mount:
			key = s.Target
		case containerspec.File:
			key = baseName(outer + "/" + s.Path)
		}
		if field.IsExported() && !slices.Contains(structural, v.Type().Name()+"."+field.Name) {
			rewriteValue(value, key, with)
		}
	}
}

// copyOf returns a shallow copy that can be set.
func copyOf(v reflect.Value) reflect.Value {
	c := reflect.New(v.Type()).Elem()
	c.Set(v)
	return c
}

// baseName returns the last element of a path, after cleaning it.
func baseName(path string) string { return filepath.Base(filepath.Clean(path)) }
