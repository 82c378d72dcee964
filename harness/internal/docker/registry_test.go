//go:build linux

package docker

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/registry"
	dockerclient "github.com/docker/docker/client"
	"google.golang.org/protobuf/encoding/protowire"

	"rift/internal/base/container/dockerfile"
)

// mockEngine returns a client of an engine that refuses pulls without credentials, and has no
// images. It notes the credentials and the platform of each pull.
func mockEngine(t *testing.T) (engine *dockerclient.Client, pulls *[]string) {
	t.Helper()
	pulls = new([]string)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/images/create") {
			http.NotFound(w, r)
			return
		}
		auth, _ := registry.DecodeAuthConfig(r.Header.Get(registry.AuthHeader))
		*pulls = append(*pulls, strings.TrimSpace(fmt.Sprint(auth.Username, ":", auth.Password, ":", auth.IdentityToken, " ", r.URL.Query().Get("platform"))))
		if auth.Password+auth.IdentityToken == "" {
			fmt.Fprint(w, `{"error": "denied"}`)
		}
	}))
	t.Cleanup(server.Close)
	engine, err := dockerclient.NewClientWithOpts(dockerclient.WithHost("tcp://" + server.Listener.Addr().String()))
	must(t, err)
	return engine, pulls
}

// logIn gives the user a configuration, and a credential helper called mock.
func logIn(t *testing.T, config string) {
	t.Helper()
	dir := t.TempDir()
	helper := "#!/bin/sh\nread server\necho \"{\\\"Username\\\": \\\"helper\\\", \\\"Secret\\\": \\\"$server\\\"}\"\n"
	must(t, os.WriteFile(filepath.Join(dir, "docker-credential-mock"), []byte(helper), 0o755))
	must(t, os.WriteFile(filepath.Join(dir, "config.json"), []byte(config), 0o600))
	t.Setenv("DOCKER_CONFIG", dir)
	t.Setenv("PATH", dir)
}

func TestPullsUseTheLogin(t *testing.T) {
	auth := base64.StdEncoding.EncodeToString([]byte("me:pw"))
	for config, want := range map[string]string{
		`{"auths": {"images.test": {"auth": "` + auth + `"}}}`:             "me:pw: linux/arm64",
		`{"auths": {"https://images.test/v2/": {"auth": "` + auth + `"}}}`: "me:pw: linux/arm64",
		`{"auths": {"images.test": {"identitytoken": "t"}}}`:               "::t linux/arm64",
		`{"credsStore": "mock"}`:                                           "helper:images.test: linux/arm64",
		`{"credHelpers": {"images.test": "mock"}}`:                         "helper:images.test: linux/arm64",
		`{"auths": {"images.test.other": {"auth": "` + auth + `"}}}`:       "denied; if the image is private, run `docker login images.test`",
		`{`: "denied; cannot read the credentials from `docker login`",
	} {
		logIn(t, config)
		engine, pulls := mockEngine(t)
		err := Pull(t.Context(), engine, "images.test/kv:1", "linux/arm64")
		got := strings.Join(*pulls, ",")
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", config, got, want)
		}
	}
}

func TestBaseImagesArePulledWithTheLogin(t *testing.T) {
	logIn(t, `{"credsStore": "mock"}`)
	engine, pulls := mockEngine(t)
	f := dockerfile.File{Text: "FROM images.test/base\n"}
	f.Context = t.TempDir()
	if _, err := Build(t.Context(), engine, f, ""); err == nil || len(*pulls) != 1 || (*pulls)[0] != "helper:images.test:" {
		t.Errorf("pulled with %q; the build, which the mock refuses: %v", *pulls, err)
	}
}

func TestAFailedBuildShowsWhatBuildKitPrinted(t *testing.T) {
	field := func(number protowire.Number, value []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), value)
	}
	status := append(field(1, []byte("a step")), field(3, field(4, []byte("main.go:3: undefined\n")))...)
	messages := fmt.Sprintf(`{"id": "moby.buildkit.trace", "aux": %q} {"error": "exit code: 1"}`, base64.StdEncoding.EncodeToString(status))
	if err := readBuild(strings.NewReader(messages)); err == nil || err.Error() != "exit code: 1; build output:\n    main.go:3: undefined" {
		t.Errorf("got %v", err)
	}
}
