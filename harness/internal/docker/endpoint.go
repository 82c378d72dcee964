//go:build linux

package docker

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/cpuguy83/dockercfg"
	dockerclient "github.com/docker/docker/client"
	"github.com/docker/go-connections/tlsconfig"
)

// The variables with which users select an engine.
const (
	engineVariable  = dockerclient.EnvOverrideHost
	contextVariable = "DOCKER_CONTEXT"
	tlsVariable     = "DOCKER_TLS"
)

// An endpoint says where an engine is, and how to connect to it.
type endpoint struct {
	host    string
	namedBy string // for messages; empty for the default engine
	certs   string // the directory with ca.pem, cert.pem and key.pem; empty without TLS
	verify  bool   // whether ca.pem must have signed the engine's certificate
}

// findEndpoint returns the endpoint that the docker command uses. The first of DOCKER_HOST,
// DOCKER_CONTEXT and the configuration's current context decides.
func findEndpoint() (endpoint, error) {
	var config dockercfg.Config
	path, err := dockercfg.ConfigPath()
	if err == nil {
		_ = dockercfg.FromFile(path, &config) // the docker command also does without it
	}
	dir := filepath.Dir(path)
	e := endpoint{host: dockerclient.DefaultDockerHost}
	if host := os.Getenv(engineVariable); host != "" {
		e = endpoint{host: host, namedBy: engineVariable}
	} else if name := cmp.Or(os.Getenv(contextVariable), config.CurrentContext, "default"); name != "default" {
		return readContext(dir, name)
	}
	if e.verify = os.Getenv(dockerclient.EnvTLSVerify) != ""; e.verify || os.Getenv(tlsVariable) != "" {
		e.certs = cmp.Or(os.Getenv(dockerclient.EnvOverrideCertPath), dir)
	}
	return e, nil
}

// readContext returns the endpoint of a context in Docker's configuration directory.
func readContext(dir, name string) (endpoint, error) {
	e := endpoint{namedBy: fmt.Sprintf("the context %q", name)}
	id := fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	var meta struct {
		Endpoints struct {
			Docker struct {
				Host          string
				SkipTLSVerify bool
			}
		}
	}
	text, err := os.ReadFile(filepath.Join(dir, "contexts", "meta", id, "meta.json"))
	if err == nil {
		err = json.Unmarshal(text, &meta)
	}
	if err != nil {
		return e, fmt.Errorf("read the context: %w", err)
	}
	e.host, e.verify = meta.Endpoints.Docker.Host, !meta.Endpoints.Docker.SkipTLSVerify
	certs := filepath.Join(dir, "contexts", "tls", id, "docker")
	if _, err := os.Stat(certs); err == nil || !e.verify {
		e.certs = certs
	}
	return e, nil
}

// usesTLS reports whether connections are encrypted. Those to a Unix socket never are.
func (e endpoint) usesTLS() bool { return e.certs != "" && strings.HasPrefix(e.host, "tcp://") }

// client returns a client that has not connected yet.
func (e endpoint) client() (*dockerclient.Client, error) {
	if !strings.HasPrefix(e.host, "unix://") && !strings.HasPrefix(e.host, "tcp://") {
		return nil, fmt.Errorf("invalid address %q: must start with unix:// or tcp://", e.host)
	}
	var options []dockerclient.Opt
	if e.usesTLS() {
		config, err := tlsconfig.Client(tlsconfig.Options{
			CAFile: filepath.Join(e.certs, "ca.pem"), CertFile: filepath.Join(e.certs, "cert.pem"), KeyFile: filepath.Join(e.certs, "key.pem"),
			InsecureSkipVerify: !e.verify,
		})
		if err != nil {
			return nil, err
		}
		transport := &http.Transport{TLSClientConfig: config}
		options = append(options, dockerclient.WithHTTPClient(&http.Client{Transport: transport, CheckRedirect: dockerclient.CheckRedirect}))
	}
	return dockerclient.NewClientWithOpts(append(options,
		dockerclient.WithHost(e.host), dockerclient.WithVersionFromEnv(), dockerclient.WithAPIVersionNegotiation())...)
}

// export describes the endpoint in this process's environment, which is all that testcontainers
// reads. [findEndpoint] returns the same engine afterwards.
func (e endpoint) export() error {
	err := errors.Join(os.Setenv(engineVariable, e.host), os.Unsetenv(tlsVariable), os.Unsetenv(dockerclient.EnvTLSVerify))
	if !e.usesTLS() {
		return errors.Join(err, os.Unsetenv(dockerclient.EnvOverrideCertPath))
	}
	mode := tlsVariable
	if e.verify {
		mode = dockerclient.EnvTLSVerify
	}
	return errors.Join(err, os.Setenv(dockerclient.EnvOverrideCertPath, e.certs), os.Setenv(mode, "1"))
}
