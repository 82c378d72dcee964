package main

import (
	"path/filepath"
	"slices"

	"gopkg.in/yaml.v3"
)

// fieldOf returns a field of a mapping. It returns nil if there is none, or if n is not a mapping.
func fieldOf(n *yaml.Node, name string) *yaml.Node {
	n = resolve(n)
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if resolve(n.Content[i]).Value == name {
			return resolve(n.Content[i+1])
		}
	}
	return nil
}

// clusters parses a file with several named clusters. The data_dir and bin_path of the file are the
// defaults for all of them.
func (p *parser) clusters(root *yaml.Node, c *config) {
	fields := p.mapping(root, "", "clusters", "data_dir", "bin_path", "sharding")
	for name, to := range map[string]*string{"data_dir": &c.dataDir, "bin_path": &c.binPath} {
		if fields[name] != nil {
			*to, _ = p.text(fields, root, name, "a path")
		}
	}
	list := resolve(fields["clusters"])
	if list.Kind != yaml.MappingNode || len(list.Content) == 0 {
		p.add(list.Line, "clusters: %s given, a mapping of names to clusters expected", describe(list))
		return
	}
	taken := map[string]int{}
	for i := 0; i+1 < len(list.Content); i += 2 {
		key := resolve(list.Content[i])
		name := p.alias(map[string]*yaml.Node{"alias": key}, list, "clusters", taken)
		one := &config{name: name, dataDir: filepath.Join(c.dataDir, name), binPath: c.binPath}
		p.prefix = "clusters." + clip(key.Value) + "."
		p.cluster(list.Content[i+1], one)
		p.prefix = ""
		c.clusters = append(c.clusters, one)
	}
	if section := fields["sharding"]; section != nil {
		p.sharding(section, c, taken)
	}
}

// flags parses the further flags for all nodes.
func (p *parser) flags(list *yaml.Node, c *config) {
	if list.Kind != yaml.SequenceNode {
		p.add(list.Line, "flags: %s given, a list of the node's flags expected, such as [-quota-bytes, 1GiB]", describe(list))
		return
	}
	for _, item := range list.Content {
		if item = resolve(item); item.Kind != yaml.ScalarNode || item.Value == "" {
			p.add(item.Line, "flags: %s given, a text expected", describe(item))
			continue
		}
		c.flags = append(c.flags, item.Value)
	}
}

// files parses the files for TLS. If any is given, those of the nodes are required.
func (p *parser) files(fields map[string]*yaml.Node, root *yaml.Node, c *config) {
	if !slices.ContainsFunc(tlsFields, func(name string) bool { return fields[name] != nil }) {
		return
	}
	c.caFile, _ = p.text(fields, root, "ca_file", "the certificate of the CA that signed the nodes' own")
	c.certFile, _ = p.text(fields, root, "cert_file", "the nodes' certificate")
	c.keyFile, _ = p.text(fields, root, "key_file", "the certificate's key")
	if fields["client_ca_file"] != nil {
		c.clientCAFile, _ = p.text(fields, root, "client_ca_file", "the certificate of the CA that signs those of clients")
	}
	if fields["client_cert_file"] != nil || fields["client_key_file"] != nil {
		c.clientCertFile, _ = p.text(fields, root, "client_cert_file", "the certificate that clusterctl shows")
		c.clientKeyFile, _ = p.text(fields, root, "client_key_file", "the client certificate's key")
	}
}
