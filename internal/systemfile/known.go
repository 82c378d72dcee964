package systemfile

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"rift/internal/base/lists"
)

// A knownImage is the image of a store for which Rift has a built-in client.
type knownImage struct {
	names          string
	protocol       string
	port           uint16 // 0: the protocol's
	user, database string // empty: as the environment says
	// If a file has several known images, one that is not a variant is taken to be the store.
	variant bool
}

var knownImages = []knownImage{
	{names: "postgres postgresql postgis timescaledb", protocol: "postgres"},
	{names: "mysql mariadb percona percona-server mariadb-galera", protocol: "mysql"},
	{names: "redis valkey", protocol: "redis"},
	{names: "etcd", protocol: "etcd"},
	{names: "pgvector citus postgresql-repmgr timescaledb-ha", protocol: "postgres", variant: true},
	{names: "cockroach", protocol: "postgres", port: 26257, user: "root", database: "defaultdb", variant: true},
	{names: "yugabyte", protocol: "postgres", port: 5433, user: "yugabyte", database: "yugabyte", variant: true},
	{names: "mysql-server percona-xtradb-cluster", protocol: "mysql", variant: true},
	{names: "tidb", protocol: "mysql", port: 4000, variant: true},
	{names: "redis-cluster valkey-cluster redis-stack redis-stack-server redismod keydb dragonfly", protocol: "redis", variant: true},
}

// known returns what Rift knows of a group's image; the zero value if nothing.
func known(g group) knownImage {
	name, _, _ := strings.Cut(path.Base(g.image), ":")
	name, _, _ = strings.Cut(name, "@")
	return lists.First(knownImages, func(k knownImage) bool { return slices.Contains(strings.Fields(k.names), name) })
}

// speak sets up the clients of a known store, and reports whether it is one.
func speak(g group, c *Client) bool {
	switch protocol := known(g).protocol; protocol {
	case "":
		return false
	case "redis":
		c.Redis = new(Redis)
	case "etcd":
		c.Etcd = new(Etcd)
	default:
		c.SQL = &SQL{Protocol: protocol}
	}
	return true
}

// settings looks up the configuration that a service passes to its server.
type settings struct {
	service types.ServiceConfig
	role    Role // of the service, with what it mounts
}

// env returns the first of the variables that is set, or the content of the file that its twin with
// the suffix _FILE names.
func (s settings) env(names ...string) string {
	for _, name := range names {
		if v := s.service.Environment[name]; v != nil && *v != "" {
			return *v
		}
		if v := s.service.Environment[name+"_FILE"]; v != nil {
			return s.file(*v)
		}
	}
	return ""
}

// file returns the content of a mounted file without its final newline.
func (s settings) file(name string) string {
	for _, m := range s.role.Container.Mounts {
		for _, f := range m.Files {
			if path.Join(m.Target, f.Path) == path.Clean(name) {
				return strings.TrimRight(string(f.Content), "\r\n")
			}
		}
	}
	return ""
}

// catOrVariable matches what a shell replaces in a word: $(cat FILE), `cat FILE`, $NAME or ${NAME}.
var catOrVariable = regexp.MustCompile("(?:\\$\\(|`)(?:cat |< ?)\"?([^\")`]+)\"?[)`]|\\$\\{(\\w+)(?::?[-?]([^}]*))?\\}|\\$(\\w+)")

// flag returns the value of a flag in the command, in a script, or in a variable with further
// arguments. Given is true also if the value cannot be determined.
func (s settings) flag(name string) (value string, given bool) {
	words := slices.Concat(s.service.Entrypoint, s.service.Command)
	if i := slices.Index(words, "--"+name); i >= 0 && i+1 < len(words) {
		return words[i+1], true
	}
	words = append(words, s.env("REDIS_ARGS", "REDIS_EXTRA_FLAGS", "VALKEY_EXTRA_FLAGS"))
	pattern := regexp.MustCompile(`--` + name + `[\s=]+(?:'([^']*)'|"((?:\$\([^)]*\)|[^"])*)"|((?:\$\([^)]*\)|` + "`[^`]*`" + `|[^\s;&|"'])+))`)
	m := pattern.FindStringSubmatch(strings.Join(words, "\n"))
	if m == nil {
		return "", false
	}
	if m[1] != "" {
		return m[1], true
	}
	return catOrVariable.ReplaceAllStringFunc(m[2]+m[3], func(found string) string {
		m := catOrVariable.FindStringSubmatch(found)
		if m[1] != "" {
			return s.file(catOrVariable.ReplaceAllStringFunc(m[1], func(v string) string { return s.env(strings.Trim(v, "${}")) }))
		}
		return cmp.Or(s.env(m[2]+m[4]), m[3])
	}), true
}

// redis returns a setting of Redis from its command, or from a mounted file that the command names.
func (s settings) redis(name string) (value string, given bool) {
	if value, given = s.flag(name); given {
		return value, true
	}
	directive := regexp.MustCompile(`(?m)^\s*` + name + `\s+["']?(.*?)["']?\s*$`)
	for _, word := range strings.Fields(strings.Join(slices.Concat(s.service.Entrypoint, s.service.Command), " ")) {
		if all := directive.FindAllStringSubmatch(s.file(strings.Trim(word, `"';`)), -1); all != nil {
			return all[len(all)-1][1], true
		}
	}
	return "", false
}

// port returns the port on which a server of the protocol is told to listen; 0 if it is not.
func (s settings) port(protocol string) uint16 {
	var number string
	switch protocol {
	case "redis":
		number, _ = s.redis("port")
		number = cmp.Or(number, s.env("REDIS_PORT_NUMBER", "VALKEY_PORT_NUMBER"))
	case "postgres":
		if m := postgresPort.FindStringSubmatch(strings.Join(s.service.Command, " ")); m != nil {
			number = m[1]
		}
		number = cmp.Or(number, s.env("PGPORT", "POSTGRESQL_PORT_NUMBER"))
	case "mysql":
		number, _ = s.flag("port")
		number = cmp.Or(number, s.env("MYSQL_TCP_PORT", "MYSQL_PORT_NUMBER", "MARIADB_PORT_NUMBER"))
	}
	port, _ := strconv.ParseUint(number, 10, 16) // anything else is no port
	return uint16(port)
}

var postgresPort = regexp.MustCompile(`(?:^| )(?:-p ?|-c ?port=|--port=)(\d+)\b`)

// login fills in the client's missing credentials from the store's service.
func (c *composition) login(store group, role Role, client *Client) {
	s := settings{store.services[0], role.Node(0)}
	switch {
	case client.Redis != nil && client.Redis.Password == "":
		password, given := s.redis("requirepass")
		if !given {
			password = s.env("REDIS_PASSWORD", "VALKEY_PASSWORD")
		}
		if client.Redis.Password = password; given && password == "" && !slices.Contains(s.service.Command, "") {
			c.warn("services."+s.service.Name+".command",
				"cannot determine the value of requirepass; if it is not empty, add redis: {password: ...} to the system file")
		}
	case client.SQL != nil && client.SQL.User == "":
		found := s.sql(known(store), client.SQL.Protocol)
		client.SQL.User, client.SQL.Password = found.User, cmp.Or(client.SQL.Password, found.Password)
		client.SQL.Database = cmp.Or(client.SQL.Database, found.Database)
	}
}

// sql returns the account that the usual images for a protocol create.
func (s settings) sql(k knownImage, protocol string) SQL {
	if protocol == "postgres" {
		user := cmp.Or(k.user, s.env("POSTGRES_USER", "POSTGRESQL_USERNAME", "PATRONI_SUPERUSER_USERNAME"))
		return SQL{
			User: user, Password: s.env("POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD", "PATRONI_SUPERUSER_PASSWORD"),
			Database: cmp.Or(k.database, s.env("POSTGRES_DB", "POSTGRESQL_DATABASE"), user),
		}
	}
	account := SQL{User: "root", Password: s.env("MYSQL_ROOT_PASSWORD", "MARIADB_ROOT_PASSWORD"), Database: s.env("MYSQL_DATABASE", "MARIADB_DATABASE")}
	if user := s.env("MYSQL_USER", "MARIADB_USER"); user != "" && s.env("MYSQL_RANDOM_ROOT_PASSWORD", "MARIADB_RANDOM_ROOT_PASSWORD") != "" {
		account.User, account.Password = user, s.env("MYSQL_PASSWORD", "MARIADB_PASSWORD")
	}
	return account
}
