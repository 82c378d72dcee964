//go:build linux

package docker

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
)

// TestSettingsForOtherTestsAreForgotten reads the settings of testcontainers in a process of its
// own, since a process reads them once.
func TestSettingsForOtherTestsAreForgotten(t *testing.T) {
	const inner = "SETTINGS_TEST"
	if os.Getenv(inner) != "" {
		must(t, forgetSettings())
		c := testcontainers.ReadConfig()
		if c.Config.HubImageNamePrefix != "" || c.Config.TestcontainersHost != "" || !c.Config.RyukDisabled || os.Getenv("HOME") == os.DevNull {
			t.Errorf("settings %+v, home %s", c.Config, os.Getenv("HOME"))
		}
		return
	}
	home := t.TempDir()
	must(t, os.WriteFile(filepath.Join(home, ".testcontainers.properties"), []byte("tc.host=unix:///elsewhere\n"), 0o644))
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Env = append(os.Environ(), inner+"=1", "HOME="+home, "TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX=mirror", "TESTCONTAINERS_RYUK_DISABLED=false")
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestNetworksHaveNoIPv6WhateverTheEnginesDefault(t *testing.T) {
	var o client.NetworkCreateOptions
	if err := bridgeNamed("rift0a1b2c")(&o); err != nil || o.EnableIPv6 == nil || *o.EnableIPv6 {
		t.Errorf("IPv6 %v, error %v; want it off, and said so", o.EnableIPv6, err)
	}
}

func TestPodmanIsRefusedAtOnce(t *testing.T) {
	for name, want := range map[string]error{"Podman Engine": errPodman, "Engine": nil} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Api-Version", "1.41")
			w.Header().Set("Content-Type", "application/json")
			if strings.HasSuffix(r.URL.Path, "/version") {
				fmt.Fprintf(w, `{"Version": "4.3.1", "Components": [{"Name": %q}]}`, name)
			}
		}))
		t.Setenv(engineVariable, "tcp://"+server.Listener.Addr().String())
		engine, err := Engine(t.Context())
		if !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", name, err, want)
		}
		if engine != nil {
			engine.Close()
		}
		server.Close()
	}
}
