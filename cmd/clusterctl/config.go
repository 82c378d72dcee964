package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rift/internal/base/cli/nearest"
	"rift/internal/base/lists"
	"rift/internal/base/textfile"
)

// A config describes a cluster on this machine.
type config struct {
	dataDir  string // absolute
	binPath  string // absolute; the node's program, or the directory that has it as "node"
	leader   string // alias of the node that founds the cluster; later, any node may be the leader
	replicas []replica
	flags    []string // further flags for all nodes

	// Absolute paths of the files for TLS: the CA, and the certificate and key of the nodes. All or
	// none are set.
	caFile, certFile, keyFile string
	// The same for clients: the CA that the nodes accept, and the certificate and key that this
	// program presents. They may be empty.
	clientCAFile, clientCertFile, clientKeyFile string

	tls *tls.Config // for connections to the nodes; nil: no encryption

	name     string    // of the cluster, in a file with several
	clusters []*config // in a file with several clusters, which then have all other fields
	// In a file with sharding, the config of the whole file, which describes the gateways.
	deployment *config
}

// A replica is one node of the cluster.
type replica struct {
	alias string
	http  string // IP:port for clients
	rpc   string // IP:port for the other nodes
	dir   string // absolute; the node's directory, below the data directory

	gateway bool // it has neither rpc nor data
}

func (r replica) pidFile() string { return filepath.Join(r.dir, "node.pid") }
func (r replica) logFile() string { return filepath.Join(r.dir, "node.log") }
func (r replica) data() string    { return filepath.Join(r.dir, "data") }

// hasData reports whether the node has any data.
func (r replica) hasData() bool {
	entries, err := os.ReadDir(r.data())
	return err == nil && len(entries) > 0
}

// maxConfig is the max size of a configuration in bytes. One node needs about a hundred.
const maxConfig = 1 << 20

// loadConfig reads and validates a configuration. The file may have any format that package
// textfile supports, such as a Markdown code block. Relative paths in it are relative to the
// working directory, as in the store that the format comes from. The error has one line per
// problem.
func loadConfig(path string) (*config, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, usagef("config: %v", err)
	}
	defer f.Close()
	text, err := textfile.NewReader(f)
	if err != nil {
		return nil, usagef("config: %s: %v", path, err)
	}
	data, err := io.ReadAll(io.LimitReader(text, maxConfig+1))
	if err != nil {
		return nil, usagef("config: %v", err)
	}
	if len(data) > maxConfig {
		return nil, usagef("config: %s is too large: must be at most %d bytes", path, maxConfig)
	}
	c, err := parseConfig(path, data)
	if err != nil {
		return nil, codedError{err, exitUsage}
	}
	for _, one := range c.parts() {
		if err := one.locate(); err != nil {
			return nil, err
		}
		if err := one.readCertificates(); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// load reads the configuration, and returns the cluster that --cluster selects, or else the whole
// sharded deployment.
func (a *app) load() (*config, error) {
	c, err := loadConfig(a.config)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, one := range c.clusters {
		if one.name == a.cluster {
			return one, nil
		}
		names = append(names, one.name)
	}
	switch {
	case (len(names) == 0 || c.sharded()) && a.cluster == "":
		return c, nil
	case len(names) == 0:
		return nil, usagef("invalid --cluster %q: %s has only one cluster, which has no name", a.cluster, a.config)
	case a.cluster == "":
		return nil, usagef("--cluster is required, since %s has several clusters: %s", a.config, strings.Join(names, ", "))
	}
	return nil, usagef("invalid --cluster %q%s", a.cluster, nearest.Hint(a.cluster, names))
}

// withConfig returns the function of a command that begins by loading the configuration.
func (a *app) withConfig(run func(*cobra.Command, *config, []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		config, err := a.load()
		if err != nil {
			return err
		}
		return run(c, config, args)
	}
}

// locate makes all paths absolute, since each node runs in its own directory.
func (c *config) locate() error {
	for _, path := range []*string{
		&c.dataDir, &c.binPath, &c.caFile, &c.certFile, &c.keyFile, &c.clientCAFile, &c.clientCertFile, &c.clientKeyFile,
	} {
		if *path == "" {
			continue
		}
		absolute, err := filepath.Abs(*path)
		if err != nil {
			return fmt.Errorf("resolve the paths in the configuration: %w", err)
		}
		*path = absolute
	}
	for i := range c.replicas {
		c.replicas[i].dir = filepath.Join(c.dataDir, c.replicas[i].alias)
	}
	return nil
}

// program returns the path of the node's program. If there is none at the default path, it is the
// rift that was installed with clusterctl.
func (c *config) program() (string, error) {
	path := c.binPath
	info, err := os.Stat(path)
	if standard, _ := filepath.Abs(defaultBinPath); errors.Is(err, os.ErrNotExist) && path == standard {
		if rift, found := installedRift(); found {
			return rift, nil
		}
	}
	if err == nil && info.IsDir() {
		path = filepath.Join(path, "node")
		info, err = os.Stat(path)
	}
	switch {
	case errors.Is(err, os.ErrNotExist):
		return "", usagef("bin_path: %s does not exist; build it with `go build -o %s ./cmd/node`", path, path)
	case err != nil:
		return "", usagef("bin_path: %v", err)
	case !info.Mode().IsRegular() || info.Mode()&0o111 == 0:
		return "", usagef("bin_path: %s is not an executable file", path)
	}
	return path, nil
}

// riftName is the name of the program that is a node if its first argument is nodeCommand.
const riftName = "rift"

// installedRift returns the path of the rift in the directory of this program.
func installedRift() (path string, found bool) {
	self, err := os.Executable()
	if err != nil {
		return "", false
	}
	path = filepath.Join(filepath.Dir(self), riftName)
	info, err := os.Stat(path)
	return path, err == nil && info.Mode().IsRegular()
}

func (c *config) aliases() []string {
	return lists.Map(c.replicas, func(r replica) string { return r.alias })
}

// founder returns the node that founds the cluster.
func (c *config) founder() replica {
	return c.replicas[slices.Index(c.aliases(), c.leader)]
}

// choose returns the named nodes, or all nodes if there are no names, in the order of the
// configuration.
func (c *config) choose(names []string) ([]replica, error) {
	for _, name := range names {
		if !slices.Contains(c.aliases(), name) {
			return nil, usagef("unknown node %q%s", name, nearest.Hint(name, c.aliases()))
		}
	}
	return slices.DeleteFunc(slices.Clone(c.replicas), func(r replica) bool {
		return len(names) > 0 && !slices.Contains(names, r.alias)
	}), nil
}

// readCertificates reads the CA that has signed the certificates of the nodes, and the certificate
// that this program presents to them.
func (c *config) readCertificates() error {
	if c.caFile == "" {
		return nil
	}
	pem, err := os.ReadFile(c.caFile)
	if err != nil {
		return usagef("ca_file: %v", err)
	}
	c.tls = &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	if !c.tls.RootCAs.AppendCertsFromPEM(pem) {
		return usagef("ca_file: %s contains no certificate in PEM format", c.caFile)
	}
	if c.clientCertFile == "" {
		return nil
	}
	own, err := tls.LoadX509KeyPair(c.clientCertFile, c.clientKeyFile)
	if err != nil {
		return usagef("client_cert_file, client_key_file: %v", err)
	}
	// Present it even if the node names other CAs, so that the node's error says what is wrong.
	c.tls.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own, nil }
	return nil
}

// flag returns the last value that a node gets for the named flag, or "".
func (c *config) flag(r replica, name string) (value string) {
	flags := c.flagsOf(r)
	for i, flag := range flags {
		switch given, inline, hasValue := strings.Cut(flag, "="); {
		case given != "-"+name && given != "--"+name:
		case hasValue:
			value = inline
		case i+1 < len(flags):
			value = flags[i+1]
		}
	}
	return value
}

// checkClientCertificate returns an error if the nodes will ask for a certificate, and there is
// none to present.
func (c *config) checkClientCertificate() error {
	if c.flag(c.replicas[0], "client-ca-file") != "" && c.clientCertFile == "" {
		return usagef("client_cert_file and client_key_file are required, since the nodes require client certificates")
	}
	return nil
}
