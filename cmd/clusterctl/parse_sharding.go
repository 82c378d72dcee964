package main

import (
	"fmt"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

// metaName is the name of the cluster that keeps the map of shards.
const metaName = "meta"

// sharding parses the section that makes the clusters of a file one deployment. Taken has the
// lines of the clusters' names.
func (p *parser) sharding(section *yaml.Node, c *config, taken map[string]int) {
	fields := p.mapping(section, "sharding", "gateways", "splits", "hash", "flags")
	i := slices.IndexFunc(c.clusters, func(one *config) bool { return one.name == metaName })
	if i < 0 || len(c.clusters) < 2 {
		p.add(section.Line, "sharding: a cluster named %s, for the map, and at least one more expected", metaName)
		return
	}
	if fields == nil {
		return
	}
	meta := c.clusters[i]
	c.deployment, c.caFile, c.certFile, c.keyFile = c, meta.caFile, meta.certFile, meta.keyFile
	c.clientCAFile, c.clientCertFile, c.clientKeyFile = meta.clientCAFile, meta.clientCertFile, meta.clientKeyFile
	for _, one := range c.clusters {
		one.deployment = c
		if (one.caFile == "") != (meta.caFile == "") {
			p.add(taken[one.name], "clusters.%s.ca_file: with sharding, either all clusters use TLS or none", one.name)
		}
		c.flags = append(c.flags, one.groupFlag()...)
	}
	p.prefix = "sharding."
	p.layout(fields, c)
	if list := fields["flags"]; list != nil {
		p.flags(list, c)
	}
	p.gateways(fields["gateways"], section.Line, c, taken)
	p.prefix = ""
	aliases := c.whole().aliases()
	for i, alias := range aliases {
		if alias != "" && slices.Index(aliases, alias) < i {
			p.add(section.Line, "sharding: the alias %q is given twice; it must be unique in the whole file", alias)
		}
	}
}

// groupFlag returns the flag that tells a gateway of this cluster.
func (c *config) groupFlag() []string {
	var addresses []string
	for _, r := range c.replicas {
		addresses = append(addresses, r.http)
	}
	if c.name == metaName {
		return []string{"-meta", strings.Join(addresses, ",")}
	}
	return []string{"-group", c.name + "=" + strings.Join(addresses, ",")}
}

// layout parses the fields for the first map into flags of the gateways.
func (p *parser) layout(fields map[string]*yaml.Node, c *config) {
	var hash bool
	if n := fields["hash"]; n != nil && n.Decode(&hash) != nil {
		p.add(n.Line, "hash: %s given, true or false expected", describe(n))
	}
	var splits []string
	switch n := fields["splits"]; {
	case n == nil:
	case n.Decode(&splits) != nil || slices.Contains(splits, ""):
		p.add(n.Line, "splits: %s given, a list of keys that are not empty expected, such as [h, p]", describe(n))
	case hash:
		p.add(n.Line, "splits: not allowed with hash, which gives each group an equal share")
	}
	if hash {
		c.flags = append(c.flags, "-hash")
	}
	for _, key := range splits {
		c.flags = append(c.flags, "-split", key)
	}
}

// gateways parses the list of gateways. Their directories are beside those of the clusters.
func (p *parser) gateways(list *yaml.Node, line int, c *config, taken map[string]int) {
	if list == nil || list.Kind != yaml.SequenceNode || len(list.Content) == 0 {
		p.add(line, "gateways: a list of at least one gateway with alias, http_address expected")
		return
	}
	for i, item := range list.Content {
		path := fmt.Sprintf("gateways[%d]", i)
		if fields := p.mapping(item, path, "alias", "http_address"); fields != nil {
			c.replicas = append(c.replicas, replica{
				alias: p.alias(fields, item, path, taken), http: p.address(fields, item, path+".http_address"), gateway: true,
			})
		}
	}
}
