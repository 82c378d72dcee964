package main

import (
	"cmp"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/base/yamlconf"
)

// The defaults are those of the store that this format comes from.
const (
	defaultDataDir = "var"
	defaultBinPath = "bin"
)

// metaName is the name of the cluster that stores the shard map.
const metaName = "meta"

// A clustersFile is a configuration with several named clusters.
type clustersFile struct {
	dataDir, binPath string // defaults for all clusters
	clusters         []yamlconf.Named[config]
	sharding         *sharding
}

// sharding is the section that combines the clusters of a file into one deployment.
type sharding struct {
	gateways []replica
	splits   []string
	hash     bool
	flags    []string
}

const (
	dataDirWhat  = "a directory"
	binPathWhat  = "the node binary or its directory"
	caFileWhat   = "the certificate of the CA that signed the nodes' certificate"
	certFileWhat = "the nodes' certificate"
	keyFileWhat  = "the private key for cert_file"

	clientCertFileWhat = "the certificate that clusterctl presents"
	clientKeyFileWhat  = "the private key for client_cert_file"
)

var (
	aliasType   = yamlconf.Matching("1 to 64 characters from [A-Za-z0-9._-]", `[A-Za-z0-9._-]{1,64}`)
	addressType = yamlconf.Scalar("IP:port, such as 127.0.0.1:8080", nil, func(s string) (string, bool) {
		a, err := netip.ParseAddrPort(s)
		return s, err == nil && a.Port() != 0
	})
	// An unquoted null or ~ is passed to the node as it is spelled.
	flagType = yamlconf.Type[string]{Read: func(r *yamlconf.Reader, field string, n *yamlconf.Node) string {
		if n = yamlconf.Resolve(n); n.Value == "" {
			r.Invalid(field, n, "a string that is not empty")
		}
		return n.Value
	}}
	flagsType = yamlconf.Sequence("a list of node flags, such as [-quota-bytes, 1GiB]", 0, flagType)

	gatewayFields = []yamlconf.Field[replica]{
		yamlconf.NewField("alias", aliasType, func(r *replica, v string) { r.alias = v }, "").Required(),
		yamlconf.NewField("http_address", addressType, func(r *replica, v string) { r.http = v }, "").Required(),
	}
	gatewaysType = yamlconf.Sequence("a list of gateways, each with alias and http_address", 1,
		yamlconf.ObjectWithDefaults("a mapping with alias and http_address", gatewayFields, replica{gateway: true}))

	nodeFields = append(slices.Clone(gatewayFields),
		yamlconf.NewField("rpc_address", addressType, func(r *replica, v string) { r.rpc = v }, "").Required())
	nodesType = yamlconf.Sequence("a list of nodes, each with alias, http_address and rpc_address", 1,
		yamlconf.Object("a mapping with alias, http_address and rpc_address", nodeFields))

	clusterType = yamlconf.Object("a mapping with at least leader and cluster", []yamlconf.Field[config]{
		stringField("data_dir", dataDirWhat, func(c *config) *string { return &c.dataDir }),
		stringField("bin_path", binPathWhat, func(c *config) *string { return &c.binPath }),
		stringField("leader", "the alias of the node that founds the cluster", func(c *config) *string { return &c.leader }).Required(),
		yamlconf.NewField("cluster", nodesType, func(c *config, v []replica) { c.replicas = v }, "").Required(),
		yamlconf.NewField("flags", flagsType, func(c *config, v []string) { c.flags = v }, ""),
		stringField("ca_file", caFileWhat, func(c *config) *string { return &c.caFile }),
		stringField("cert_file", certFileWhat, func(c *config) *string { return &c.certFile }),
		stringField("key_file", keyFileWhat, func(c *config) *string { return &c.keyFile }),
		stringField("client_ca_file", "the certificate of the CA that signs client certificates", func(c *config) *string { return &c.clientCAFile }),
		stringField("client_cert_file", clientCertFileWhat, func(c *config) *string { return &c.clientCertFile }),
		stringField("client_key_file", clientKeyFileWhat, func(c *config) *string { return &c.clientKeyFile }),
	})

	shardingType = yamlconf.Object("a mapping with at least gateways", []yamlconf.Field[sharding]{
		yamlconf.NewField("gateways", gatewaysType, func(s *sharding, v []replica) { s.gateways = v }, "").Required(),
		yamlconf.Bind("splits", "a list of keys, such as [h, p]", func(s *sharding) *[]string { return &s.splits }),
		yamlconf.Bind("hash", "true or false", func(s *sharding) *bool { return &s.hash }),
		yamlconf.NewField("flags", flagsType, func(s *sharding, v []string) { s.flags = v }, ""),
	})

	clustersType = yamlconf.Object("a mapping", []yamlconf.Field[clustersFile]{
		yamlconf.NewField("clusters", yamlconf.Map("a mapping from names to clusters", aliasType, clusterType),
			func(f *clustersFile, v []yamlconf.Named[config]) { f.clusters = v }, ""),
		stringField("data_dir", dataDirWhat, func(f *clustersFile) *string { return &f.dataDir }),
		stringField("bin_path", binPathWhat, func(f *clustersFile) *string { return &f.binPath }),
		yamlconf.NewField("sharding", yamlconf.Pointer(shardingType), func(f *clustersFile, v *sharding) { f.sharding = v }, ""),
	})
)

// stringField returns a field for a string that is not empty, and is usable as a path.
func stringField[S any](name, what string, variable func(*S) *string) yamlconf.Field[S] {
	t := yamlconf.Scalar(what, nil, func(s string) (string, bool) { return s, s != "" && !strings.ContainsRune(s, 0) })
	return yamlconf.NewField(name, t, func(s *S, v string) { *variable(s) = v }, "")
}

// parseConfig parses and validates a configuration. The error has one line per problem.
func parseConfig(name string, data []byte) (*config, error) {
	p := parser{yamlconf.NewReader(name), make(map[netip.AddrPort]string)}
	c := new(config)
	switch root, rest := p.Parse(data); {
	case root == nil:
	case rest.Line > 0:
		p.ErrorAt(rest.Line, "", "unexpected text after the first YAML document; remove it, or check the indentation")
	case slices.ContainsFunc(yamlconf.Entries(root), func(e yamlconf.Entry) bool { return e.Name == "clusters" }):
		c = p.clusters(clustersType.Read(p.Reader, "", root))
	default:
		*c = clusterType.Read(p.Reader, "", root)
		c.dataDir, c.binPath = cmp.Or(c.dataDir, defaultDataDir), cmp.Or(c.binPath, defaultBinPath)
		p.checkCluster("", c)
	}
	return c, p.Err()
}

// A parser runs the checks that involve more than one field. Fields that already have an error are
// empty, and it skips them.
type parser struct {
	*yamlconf.Reader
	addresses map[netip.AddrPort]string // the field that uses each address
}

// clusters returns the configuration of a file with several clusters.
func (p *parser) clusters(f clustersFile) *config {
	c := &config{dataDir: cmp.Or(f.dataDir, defaultDataDir), binPath: cmp.Or(f.binPath, defaultBinPath)}
	if len(f.clusters) == 0 && !p.Failed("clusters") {
		p.Errorf("clusters", "must define at least one cluster")
	}
	directories := make(map[string]int)
	for _, named := range f.clusters {
		one, at := &named.Value, yamlconf.Join("clusters", named.Name)
		one.name = named.Name
		one.dataDir, one.binPath = cmp.Or(one.dataDir, filepath.Join(c.dataDir, one.name)), cmp.Or(one.binPath, c.binPath)
		p.checkAlias(at, one.name, directories)
		p.checkCluster(at, one)
		c.clusters = append(c.clusters, one)
	}
	if f.sharding != nil && len(c.clusters) > 0 {
		p.shard(c, *f.sharding, directories)
	}
	return c
}

// checkCluster checks the cluster that is described at the given path.
func (p *parser) checkCluster(at string, c *config) {
	p.checkReplicas(yamlconf.Join(at, "cluster"), c.replicas, make(map[string]int))
	leader, aliases := yamlconf.Join(at, "leader"), c.aliases()
	if len(aliases) > 0 && !p.Failed(leader) && !slices.Contains(aliases, c.leader) && !slices.Contains(aliases, "") {
		p.NotOneOf(leader, c.leader, aliases)
	}

	require := func(name, value, what string) {
		if field := yamlconf.Join(at, name); value == "" && !p.Failed(field) {
			p.Errorf(field, "missing: must be %s", what)
		}
	}
	clientCert := cmp.Or(c.clientCertFile, c.clientKeyFile)
	if cmp.Or(c.caFile, c.certFile, c.keyFile, c.clientCAFile, clientCert) != "" {
		require("ca_file", c.caFile, caFileWhat)
		require("cert_file", c.certFile, certFileWhat)
		require("key_file", c.keyFile, keyFileWhat)
	}
	if clientCert != "" {
		require("client_cert_file", c.clientCertFile, clientCertFileWhat)
		require("client_key_file", c.clientKeyFile, clientKeyFileWhat)
	}
}

// checkReplicas checks a list of nodes or gateways. See checkAlias for directories.
func (p *parser) checkReplicas(field string, replicas []replica, directories map[string]int) {
	for i, r := range replicas {
		at := yamlconf.Index(field, i)
		p.checkAlias(at+".alias", r.alias, directories)
		p.checkAddress(at+".http_address", r.http)
		p.checkAddress(at+".rpc_address", r.rpc)
	}
}

// checkAlias checks that the name of a node, gateway or cluster can be the name of its directory.
// directories maps the names of its siblings to their lines, and checkAlias adds this one.
func (p *parser) checkAlias(field, alias string, directories map[string]int) {
	switch first, taken := directories[alias]; {
	case alias == "":
	case alias == "." || alias == "..":
		p.Errorf(field, "invalid value %q: must be usable as a directory name", alias)
	case taken:
		p.Errorf(field, "%q is already used on line %d", alias, first)
	default:
		directories[alias] = p.Line(field)
	}
}

// checkAddress checks that an address is unique, and that other nodes can connect to it.
func (p *parser) checkAddress(field, address string) {
	a, err := netip.ParseAddrPort(address)
	key := netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
	switch {
	case err != nil:
	case a.Addr().IsUnspecified():
		p.Errorf(field, "invalid value %q: must be the address of an interface, so that other nodes can connect to it", address)
	case p.addresses[key] != "":
		p.Errorf(field, "%q is already used by %s", address, p.addresses[key])
	default:
		p.addresses[key] = field
	}
}

// shard turns c into the configuration of the gateways of a sharded deployment. Their directories
// are next to those of the clusters.
func (p *parser) shard(c *config, s sharding, directories map[string]int) {
	i := slices.IndexFunc(c.clusters, func(one *config) bool { return one.name == metaName })
	if i < 0 || len(c.clusters) < 2 {
		p.Errorf("sharding", "requires a cluster named %s, for the shard map, and at least one other cluster", metaName)
		return
	}
	meta := c.clusters[i]
	c.deployment, c.caFile, c.certFile, c.keyFile = c, meta.caFile, meta.certFile, meta.keyFile
	c.clientCAFile, c.clientCertFile, c.clientKeyFile = meta.clientCAFile, meta.clientCertFile, meta.clientKeyFile
	for _, one := range c.clusters {
		one.deployment = c
		if (one.caFile == "") != (meta.caFile == "") {
			p.Errorf(yamlconf.Join("clusters", one.name, "ca_file"), "with sharding, either all clusters or none must use TLS")
		}
		c.flags = append(c.flags, one.groupFlag()...)
	}

	switch splits := "sharding.splits"; {
	case p.Failed(splits):
	case slices.Contains(s.splits, ""):
		p.Errorf(splits, "keys must not be empty")
	case s.hash && p.Has(splits):
		p.Errorf(splits, "not allowed with hash, which gives each group an equal share")
	}
	if s.hash {
		c.flags = append(c.flags, "-hash")
	}
	for _, key := range s.splits {
		c.flags = append(c.flags, "-split", key)
	}
	c.flags, c.replicas = append(c.flags, s.flags...), s.gateways

	p.checkReplicas("sharding.gateways", c.replicas, directories)
	aliases := c.whole().aliases()
	for i, alias := range aliases {
		if alias != "" && slices.Index(aliases, alias) < i {
			p.Errorf("sharding", "alias %q is used twice; with sharding, aliases must be unique in the whole file", alias)
		}
	}
}

// groupFlag returns the flag that points a gateway to this cluster.
func (c *config) groupFlag() []string {
	addresses := lists.Map(c.replicas, func(r replica) string { return r.http })
	if c.name == metaName {
		return []string{"-meta", strings.Join(addresses, ",")}
	}
	return []string{"-group", c.name + "=" + strings.Join(addresses, ",")}
}
