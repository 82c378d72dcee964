//go:build linux

package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	dockerclient "github.com/docker/docker/client"
	"github.com/testcontainers/testcontainers-go"
)

// pingTime limits the wait for an engine's first response.
const pingTime = 10 * time.Second

// Engine returns a client for the engine that the docker command uses. It fails if that engine does
// not respond, and never tries another.
func Engine(ctx context.Context) (*dockerclient.Client, error) {
	e, err := findEndpoint()
	var engine *dockerclient.Client
	if err == nil {
		engine, err = connect(ctx, e)
	}
	if err != nil && e.namedBy != "" {
		err = fmt.Errorf("%w that %s names: %w", ErrNamedEngine, e.namedBy, err)
	}
	return engine, err
}

func connect(ctx context.Context, e endpoint) (*dockerclient.Client, error) {
	engine, err := e.client()
	if err != nil {
		return nil, fmt.Errorf("connect to Docker: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, pingTime)
	defer cancel()
	if _, err := engine.Ping(ctx); err != nil {
		engine.Close()
		//lint:ignore ST1005 Docker is a name
		return nil, fmt.Errorf("Docker does not respond: %w", err)
	}
	if err := refusePodman(ctx, engine); err != nil {
		engine.Close()
		return nil, err
	}
	return engine, nil
}

// shareEngine makes testcontainers use the same engine as [Engine]. That engine must just
// have responded to a request for its info, since testcontainers tries others if it does not.
func shareEngine(ctx context.Context) error {
	if err := errors.Join(forgetSettings(), exportEndpoint()); err != nil {
		return err
	}
	// It chooses once for the whole process, so a canceled run must not make the choice fail.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	theirs, err := testcontainers.NewDockerClientWithOpts(ctx)
	if err != nil {
		return fmt.Errorf("connect testcontainers to Docker: %w", err)
	}
	defer theirs.Close()
	if e, _ := findEndpoint(); theirs.DaemonHost() != e.host { // it has been found before
		return fmt.Errorf("testcontainers cannot use the Docker engine at %s", e.host)
	}
	return nil
}

// exportEndpoint changes the environment only once, since other runs may be reading it.
var exportEndpoint = sync.OnceValue(func() error {
	e, err := findEndpoint()
	if err != nil {
		return err
	}
	return e.export()
})

// forgetSettings makes testcontainers load empty settings. A user's settings for other tests could
// rename our images or select another engine. It also disables the reaper, whose image would have
// to be pulled; Rift does its own sweeping.
var forgetSettings = sync.OnceValue(func() error {
	for _, v := range os.Environ() {
		name, _, _ := strings.Cut(v, "=")
		if strings.HasPrefix(name, "TESTCONTAINERS_") || strings.HasPrefix(name, "RYUK_") {
			if err := os.Unsetenv(name); err != nil {
				return err
			}
		}
	}
	home, known := os.LookupEnv("HOME")
	if err := errors.Join(os.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true"), os.Setenv("HOME", os.DevNull)); err != nil {
		return err
	}
	testcontainers.ReadConfig() // it reads them once
	if !known {
		return os.Unsetenv("HOME")
	}
	return os.Setenv("HOME", home)
})

// errPodman rejects a Podman engine behind Docker's API.
var errPodman = errors.New("the engine is Podman, whose internal networks lack the host address and bridge name that faults need; use --cluster local")

// refusePodman returns an error if the engine is Podman, on which a cluster would never form.
func refusePodman(ctx context.Context, engine *dockerclient.Client) error {
	version, err := engine.ServerVersion(ctx)
	if err != nil {
		return fmt.Errorf("get Docker's version: %w", err)
	}
	for _, c := range version.Components {
		if strings.HasPrefix(c.Name, "Podman") {
			return errPodman
		}
	}
	return nil
}
