package gitsync

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/internal/base/cli/nearest"
	"rift/internal/base/textfile"
	"rift/internal/base/yamlconf"
)

// A Config maps directories of a repository to key prefixes of a store. The fields are documented
// in docs/node/sync.md.
type Config struct {
	Repository string
	Branch     string
	Endpoints  []string
	CAFile     string
	CertFile   string
	KeyFile    string
	CacheDir   string
	Interval   time.Duration
	Timeout    time.Duration
	Areas      []Area
}

// maxAreas lets one transaction read or move all cursors.
const maxAreas = 100

const (
	repositoryWhat = "a URL or a path"
	branchWhat     = "a branch name, such as main"
	endpointsWhat  = "a list of HOST:PORT"
	ownerWhat      = "git, or the name of a recorder, such as core1"
)

var (
	configType = yamlconf.ObjectWithDefaults("a mapping with at least repository, endpoints and areas", []yamlconf.Field[Config]{
		yamlconf.Bind("repository", repositoryWhat, func(c *Config) *string { return &c.Repository }),
		yamlconf.Bind("branch", branchWhat, func(c *Config) *string { return &c.Branch }),
		yamlconf.Bind("endpoints", endpointsWhat, func(c *Config) *[]string { return &c.Endpoints }),
		yamlconf.Bind("ca_file", "a path", func(c *Config) *string { return &c.CAFile }),
		yamlconf.Bind("cert_file", "a path", func(c *Config) *string { return &c.CertFile }),
		yamlconf.Bind("key_file", "a path", func(c *Config) *string { return &c.KeyFile }),
		yamlconf.Bind("cache_dir", "a path", func(c *Config) *string { return &c.CacheDir }),
		yamlconf.Bind("interval", "a duration, such as 10s", func(c *Config) *time.Duration { return &c.Interval }),
		yamlconf.Bind("timeout", "a duration, such as 1m", func(c *Config) *time.Duration { return &c.Timeout }),
		yamlconf.NewField("areas", areasType, func(c *Config, v []Area) { c.Areas = v }, ""),
	}, Config{Branch: "main", Interval: 10 * time.Second, Timeout: time.Minute})

	areasType = yamlconf.Type[[]Area]{Read: readAreas}
	areaList  = yamlconf.Sequence("a list of areas", 0, yamlconf.Nullable(yamlconf.Pointer(areaType)))
	areaType  = yamlconf.Object("a mapping with at least folder and owner", []yamlconf.Field[Area]{
		yamlconf.Bind("folder", "a directory in the repository", func(a *Area) *string { return &a.Folder }).Required(),
		yamlconf.Bind("prefix", "a key prefix", func(a *Area) *string { return &a.Prefix }),
		yamlconf.Bind("owner", ownerWhat, func(a *Area) *string { return &a.Owner }).Required(),
		yamlconf.Bind("winner", "git or store", func(a *Area) *string { return &a.Winner }),
		yamlconf.Bind("secrets", "a list of patterns", func(a *Area) *[]string { return &a.Secrets }),
	})
)

// Load reads and validates a configuration. Paths in it are relative to the file's directory. Only
// the first YAML document counts.
func Load(file string) (Config, error) {
	text, err := textfile.ReadFile(file)
	if err != nil {
		return Config{}, err
	}
	r := yamlconf.NewReader(file)
	root, _ := r.Parse(text)
	if root == nil {
		return Config{}, r.Err()
	}
	dropNullKeys(root)
	c := configType.Read(r, "", root)
	if yamlconf.IsMapping(root) {
		c.check(r)
	}
	paths := []*string{&c.CAFile, &c.CertFile, &c.KeyFile, &c.CacheDir}
	if !strings.Contains(c.Repository, ":") {
		paths = append(paths, &c.Repository)
	}
	for _, p := range paths {
		if *p != "" {
			*p = r.Abs(*p)
		}
	}
	return c, r.Err()
}

// dropNullKeys removes entries whose key is null. This format has always ignored them.
func dropNullKeys(n *yamlconf.Node) {
	for i := len(n.Content) - 2; i >= 0 && yamlconf.IsMapping(n); i -= 2 {
		if yamlconf.IsNull(n.Content[i]) {
			n.Content = slices.Delete(n.Content, i, i+2)
		}
	}
	for _, child := range n.Content {
		dropNullKeys(child)
	}
}

var (
	branchName = regexp.MustCompile(`^\w[\w./+-]*$`)
	ownerName  = regexp.MustCompile(`^[\w.-]{1,64}$`)
)

// check reports invalid values outside the areas.
func (c Config) check(r *yamlconf.Reader) {
	require := func(ok bool, field, format string, args ...any) {
		if !ok && !r.FailedWithin(field) {
			r.Errorf(field, format, args...)
		}
	}
	require(c.Repository != "", "repository", "missing: must be %s", repositoryWhat)
	require(!hasPassword(c.Repository), "repository", "the URL contains a password, which would appear in messages; use a git credential helper")
	require(branchName.MatchString(c.Branch), "branch", "invalid value %q: must be %s", c.Branch, branchWhat)
	require(len(c.Endpoints) > 0, "endpoints", "missing: must be %s", endpointsWhat)
	for _, e := range c.Endpoints {
		_, _, err := net.SplitHostPort(e)
		require(err == nil, "endpoints", "invalid value %q: must be HOST:PORT", e)
	}
	require(c.KeyFile == "" || c.CertFile != "", "key_file", "requires cert_file and ca_file")
	require(c.CertFile == "" || c.KeyFile != "" && c.CAFile != "", "cert_file", "requires key_file and ca_file")
	require(c.Interval >= 100*time.Millisecond, "interval", "invalid value %s: must be at least 100ms", c.Interval)
	require(c.Timeout > 0, "timeout", "invalid value %s: must be positive", c.Timeout)
	require(len(c.Areas) > 0 && len(c.Areas) <= maxAreas, "areas", "must have 1 to %d areas, not %d", maxAreas, len(c.Areas))
}

// readAreas reads the areas, fills in their defaults and validates them. It skips empty items.
func readAreas(r *yamlconf.Reader, field string, n *yamlconf.Node) (areas []Area) {
	var fields []string // of areas
	for i, a := range areaList.Read(r, field, n) {
		at := yamlconf.Index(field, i)
		if a == nil || r.FailedWithin(at) {
			continue
		}
		a.Folder = strings.TrimSuffix(a.Folder, "/")
		a.Prefix, a.Winner = cmp.Or(a.Prefix, a.Folder+"/"), cmp.Or(a.Winner, Git)
		a.check(r, at)
		for j, b := range areas {
			if nested(a.path(""), b.path("")) {
				r.Errorf(at+".folder", "%q overlaps %q of %s", a.Folder, b.Folder, fields[j])
			} else if nested(a.Prefix, b.Prefix) {
				r.Errorf(at+".prefix", "%q overlaps %q of %s", a.Prefix, b.Prefix, fields[j])
			}
		}
		areas, fields = append(areas, *a), append(fields, at)
	}
	return areas
}

// check reports invalid values in the area, which is the field at.
func (a Area) check(r *yamlconf.Reader, at string) {
	if err := checkPath(a.Folder); err != nil {
		r.Errorf(at+".folder", "invalid value %q: %v", a.Folder, err)
	}
	if !strings.HasSuffix(a.Prefix, "/") || nested(a.Prefix, StatePrefix) {
		r.Errorf(at+".prefix", "invalid value %q: must end with / and be outside %s", a.Prefix, StatePrefix)
	}
	if !ownerName.MatchString(a.Owner) {
		r.Errorf(at+".owner", "invalid value %q: must be %s", a.Owner, ownerWhat)
	}
	if a.Winner != Git && a.Winner != Store {
		r.NotOneOf(at+".winner", a.Winner, []string{Git, Store})
	} else if a.Winner == Store && a.Owner == Git {
		r.Errorf(at+".winner", "must be git, since an area that git owns has no recorder")
	}
	for _, pattern := range a.Secrets {
		if _, err := path.Match(pattern, ""); err != nil || strings.Contains(pattern, "/") {
			r.Errorf(at+".secrets", "invalid value %q: must be a pattern without /, such as *.key", pattern)
		}
	}
}

func nested(a, b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) }

func hasPassword(repository string) bool {
	u, err := url.Parse(repository)
	if err != nil {
		return false
	}
	_, has := u.User.Password()
	return has
}

// Owned returns the areas of the given recorders. Each must have at least one.
func (c Config) Owned(owners []string) (areas []Area, err error) {
	var known []string
	for _, a := range c.Areas {
		if a.Owner != Git && !slices.Contains(known, a.Owner) {
			known = append(known, a.Owner)
		}
		if slices.Contains(owners, a.Owner) {
			areas = append(areas, a)
		}
	}
	for _, owner := range owners {
		if len(known) == 0 {
			return nil, fmt.Errorf("invalid owner %q: git owns every area", owner)
		}
		if !slices.Contains(known, owner) {
			return nil, fmt.Errorf("invalid owner %q%s", owner, nearest.Hint(owner, known))
		}
	}
	return areas, nil
}
