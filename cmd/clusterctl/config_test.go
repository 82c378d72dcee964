package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// paperConfig is the configuration of the original store.
const paperConfig = `data_dir: var
bin_path: bin
cluster:
  - alias: node1
    http_address: "127.0.0.1:8080"
    rpc_address: "127.0.0.1:9000"
  - alias: node2
    http_address: "127.0.0.1:8081"
    rpc_address: "127.0.0.1:9001"
leader: node1
`

func TestConfigOfTheOriginalStore(t *testing.T) {
	t.Chdir(t.TempDir())
	c := saveConfig(t, "config.yml", paperConfig)
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	if c.dataDir != filepath.Join(here, "var") || c.binPath != filepath.Join(here, "bin") || c.leader != "node1" {
		t.Errorf("got %+v", c)
	}
	want := []replica{
		{"node1", "127.0.0.1:8080", "127.0.0.1:9000", filepath.Join(here, "var", "node1"), false},
		{"node2", "127.0.0.1:8081", "127.0.0.1:9001", filepath.Join(here, "var", "node2"), false},
	}
	if !slices.Equal(c.replicas, want) {
		t.Errorf("got %v, want %v", c.replicas, want)
	}
}

// A configuration may be in a Markdown code block, or have a byte order mark and Windows line ends.
func TestConfigFormats(t *testing.T) {
	for name, text := range map[string]string{
		"fence":   "```yaml\n" + paperConfig + "```\n",
		"windows": "\ufeff" + strings.ReplaceAll(paperConfig, "\n", "\r\n"),
	} {
		path := filepath.Join(t.TempDir(), "config.yml")
		write(t, path, text)
		c, err := loadConfig(path)
		if err != nil || c.leader != "node1" || len(c.replicas) != 2 {
			t.Errorf("%s: %+v, %v", name, c, err)
		}
	}
}

func TestConfigIsAnArchive(t *testing.T) {
	path := filepath.Join(t.TempDir(), "config.zip")
	write(t, path, "PK\x03\x04....")
	if _, err := loadConfig(path); err == nil || !strings.Contains(err.Error(), path+": it is a zip archive") {
		t.Errorf("got %v", err)
	}
}

func TestConfigMistakes(t *testing.T) {
	const fields = "data_dir, bin_path, leader, cluster, flags, ca_file, cert_file, key_file, client_ca_file, client_cert_file, client_key_file"
	replace := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(paperConfig) }
	for _, test := range []struct{ name, text, want string }{
		{"empty", "", `c.yaml:1: the file is empty: must be a mapping with at least leader and cluster`},
		{"only a comment", "# soon\n", `c.yaml:1: the file is empty: must be a mapping with at least leader and cluster`},
		{"null", "null\n", `c.yaml:1: missing value: must be a mapping with at least leader and cluster`},
		{"not YAML", "data_dir: var\n\tleader: x\n", `c.yaml:2: invalid YAML: the line is indented with a tab; use spaces`},
		{"a list", "- a\n", `c.yaml:1: unexpected list: must be a mapping with at least leader and cluster`},
		{"a text", "\nhello\n", `c.yaml:2: invalid value "hello": must be a mapping with at least leader and cluster`},
		{"two documents", paperConfig + "---\nx: 1\n", `c.yaml:11: unexpected text after the first YAML document; remove it, or check the indentation`},
		{"unknown field", replace("data_dir", "datadir"), `c.yaml:1: unknown field "datadir" (did you mean "data_dir"?): must be one of ` + fields},
		{"field twice", paperConfig + "leader: node2\n", `c.yaml:11: leader: already set on line 10`},
		{"data_dir empty", replace("data_dir: var", "data_dir:"), `c.yaml:1: data_dir: missing value: must be a directory`},
		{"bin_path a list", replace("bin_path: bin", "bin_path: [bin]"), `c.yaml:2: bin_path: unexpected list: must be the node binary or its directory`},
		{"no leader", replace("leader: node1\n", ""), `c.yaml:1: leader: missing: must be the alias of the node that founds the cluster`},
		{"leader a mapping", replace("leader: node1", "leader: {a: b}"), `c.yaml:10: leader: unexpected mapping: must be the alias of the node that founds the cluster`},
		{"unknown leader", replace("leader: node1", "leader: nod2"), `c.yaml:10: leader: invalid value "nod2" (did you mean "node2"?): must be one of node1, node2`},
		{"no cluster", "leader: a\n", `c.yaml:1: cluster: missing: must be a list of nodes, each with alias, http_address and rpc_address`},
		{"cluster a text", "leader: a\ncluster: 5\n", `c.yaml:2: cluster: invalid value "5": must be a list of nodes, each with alias, http_address and rpc_address`},
		{"cluster empty", "cluster: []\nleader: a\n", `c.yaml:1: cluster: unexpected empty list: must be a list of nodes, each with alias, http_address and rpc_address`},
		{"node a text", "leader: node1\ncluster: [node1]\n", `c.yaml:2: cluster[0]: invalid value "node1": must be a mapping with alias, http_address and rpc_address`},
		{"node null", replace("leader: node1", "  -\nleader: node1"), `c.yaml:10: cluster[2]: missing value: must be a mapping with alias, http_address and rpc_address`},
		{"node's unknown field", replace("alias: node2", "alias: node2\n    port: 1"), `c.yaml:8: cluster[1]: unknown field "port": must be one of alias, http_address, rpc_address`},
		{"node's field twice", replace("alias: node2", "alias: node2\n    alias: node3"), `c.yaml:8: cluster[1].alias: already set on line 7`},
		{"no alias", replace("alias: node2\n    ", ""), `c.yaml:7: cluster[1].alias: missing: must be 1 to 64 characters from [A-Za-z0-9._-]`},
		{"alias empty", replace("alias: node2", `alias: ""`), `c.yaml:7: cluster[1].alias: invalid value "": must be 1 to 64 characters from [A-Za-z0-9._-]`},
		{"alias with a slash", replace("alias: node2", "alias: a/b"), `c.yaml:7: cluster[1].alias: invalid value "a/b": must be 1 to 64 characters from [A-Za-z0-9._-]`},
		{"alias too long", replace("alias: node2", "alias: "+strings.Repeat("x", 65)), `c.yaml:7: cluster[1].alias: invalid value "` + strings.Repeat("x", 65) + `": must be 1 to 64 characters from [A-Za-z0-9._-]`},
		{"alias of the parent directory", replace("alias: node2", "alias: .."), `c.yaml:7: cluster[1].alias: invalid value "..": must be usable as a directory name`},
		{"alias twice", replace("alias: node2", "alias: node1"), `c.yaml:7: cluster[1].alias: "node1" is already used on line 4`},
		{"no address", replace("    rpc_address: \"127.0.0.1:9001\"\n", ""), `c.yaml:7: cluster[1].rpc_address: missing: must be IP:port, such as 127.0.0.1:8080`},
		{"address without a port", replace("127.0.0.1:8081", "127.0.0.1"), `c.yaml:8: cluster[1].http_address: invalid value "127.0.0.1": must be IP:port, such as 127.0.0.1:8080`},
		{"address by name", replace("127.0.0.1:8081", "localhost:8081"), `c.yaml:8: cluster[1].http_address: invalid value "localhost:8081": must be IP:port, such as 127.0.0.1:8080`},
		{"port 0", replace("127.0.0.1:8081", "127.0.0.1:0"), `c.yaml:8: cluster[1].http_address: invalid value "127.0.0.1:0": must be IP:port, such as 127.0.0.1:8080`},
		{"address without an interface", replace("127.0.0.1:8081", "0.0.0.0:8081"), `c.yaml:8: cluster[1].http_address: invalid value "0.0.0.0:8081": must be the address of an interface, so that other nodes can connect to it`},
		{"address twice", replace("127.0.0.1:9001", "127.0.0.1:8080"), `c.yaml:9: cluster[1].rpc_address: "127.0.0.1:8080" is already used by cluster[0].http_address`},
		{"address twice in another form", replace("127.0.0.1:9001", "[::ffff:127.0.0.1]:8080"), `c.yaml:9: cluster[1].rpc_address: "[::ffff:127.0.0.1]:8080" is already used by cluster[0].http_address`},
		{"a key without certificates", paperConfig + "ca_file: ca\nkey_file: k\n", `c.yaml:1: cert_file: missing: must be the nodes' certificate`},
		{"no clusters", "clusters: {}", `c.yaml:1: clusters: must define at least one cluster`},
		{"several mistakes", replace("data_dir", "dir", "8081", "x", "leader: node1", "leader: node"), `c.yaml:1: unknown field "dir": must be one of ` + fields + "\n" +
			`c.yaml:8: cluster[1].http_address: invalid value "127.0.0.1:x": must be IP:port, such as 127.0.0.1:8080` + "\n" +
			`c.yaml:10: leader: invalid value "node" (did you mean "node1"?): must be one of node1, node2`},
	} {
		t.Run(test.name, func(t *testing.T) {
			_, err := parseConfig("c.yaml", []byte(test.text))
			if err == nil || err.Error() != test.want {
				t.Errorf("got\n%v\nwant\n%s", err, test.want)
			}
		})
	}
}

// YAML anchors are resolved, and missing paths have the defaults of the original store.
func TestConfigAnchorsAndDefaults(t *testing.T) {
	c, err := parseConfig("c.yaml", []byte("leader: *one\ncluster: [{alias: &one n1, http_address: '[::1]:1', rpc_address: 127.0.0.1:2}]\n"))
	if err == nil {
		t.Fatalf("an alias before its anchor was accepted: %+v", c)
	}
	c, err = parseConfig("c.yaml", []byte("cluster: [{alias: &one 1, http_address: '[::1]:1', rpc_address: 127.0.0.1:2}]\nleader: *one\n"))
	if err != nil {
		t.Fatal(err)
	}
	if c.dataDir != "var" || c.binPath != "bin" || c.leader != "1" {
		t.Errorf("got %+v", c)
	}
}

// The parser never panics. Each line of its errors has the file name and a line number. In a valid
// configuration, all aliases and directories are unique, and the leader is one of the nodes.
func FuzzConfig(f *testing.F) {
	f.Add([]byte(paperConfig))
	f.Add([]byte("leader: *a\ncluster: &a [*a, {alias: &b x, <<: *b}]\n"))
	f.Add([]byte("? [a]\n: b\n"))
	f.Add([]byte("cluster: !!binary aGk=\n--- \n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		c, err := parseConfig("c.yaml", data)
		if err != nil {
			for line := range strings.SplitSeq(err.Error(), "\n") {
				if !strings.HasPrefix(line, "c.yaml:") || bytes.ContainsAny([]byte(line), "\x00\r") {
					t.Errorf("a line of the error is %q", line)
				}
			}
			return
		}
		if err := c.locate(); err != nil {
			t.Fatal(err)
		}
		aliases, dirs := map[string]bool{}, map[string]bool{}
		for _, r := range c.replicas {
			if filepath.Dir(r.dir) != c.dataDir {
				t.Errorf("the directory %q is not below %q", r.dir, c.dataDir)
			}
			aliases[r.alias], dirs[r.dir] = true, true
		}
		if len(aliases) != len(c.replicas) || len(dirs) != len(c.replicas) || c.founder().alias != c.leader {
			t.Errorf("accepted %+v", c)
		}
	})
}
