package systemfile

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// checkConcealed checks that a concealed file has none of the values that contain "hush", that it
// has these names, and that it can be revealed.
func checkConcealed(t *testing.T, f File, names string) (stored string) {
	t.Helper()
	concealed, got := f.Concealed()
	b, err := json.Marshal(concealed)
	if err != nil || strings.Contains(string(b), "hush") {
		t.Errorf("%v: %s", err, b)
	}
	if !slices.Equal(got, strings.Fields(names)) {
		t.Errorf("secrets: got %q, want %s", got, names)
	}
	revealed := concealed.Revealed(f.Secrets())
	if revealed.Given = f.Given; !reflect.DeepEqual(revealed, f) {
		t.Errorf("revealed as\n%+v\nwant\n%+v", revealed, f)
	}
	return string(b)
}

func TestSecretsOfAComposeFile(t *testing.T) {
	t.Setenv("PASSED", "hush-1")
	stored := checkConcealed(t, composed(t, "", `
services:
  db:
    image: postgres:${VERSION}
    command: [--licensee, "${OWNER}"]
    env_file: db.env
    environment: [PASSED, POSTGRES_PASSWORD=postgres, POSTGRES_USER=postgres, "V=${VERSION}"]
    secrets: [store]
    volumes: [./conf:/conf:ro]
  app: {image: app, environment: {A: "${UNUSED}"}}
secrets: {store: {file: store.bin}}
`, ".env", "VERSION=16.1\nOWNER='hush$2'\nUNUSED=hush-3", "db.env", "SHORT=hush\nWORKERS=4", "store.bin", "\xffhush",
		"conf/a.ini", "password = hush-5\n", "conf/node.key", "hush 6"), "NODE_KEY OWNER PASSED PASSWORD POSTGRES_PASSWORD SHORT STORE")
	for _, plain := range []string{`"postgres:16.1"`, `"POSTGRES_USER":"postgres"`, `"WORKERS":"4"`, `"POSTGRES_PASSWORD":"{secret:`, `"Password":"{secret:`} {
		if !strings.Contains(stored, plain) {
			t.Errorf("%s is not in %s", plain, stored)
		}
	}
}

func TestSecretsOfASystemFile(t *testing.T) {
	f, err := Read(write(t, "kv.yaml", `
image: kv
port: 1
run: [--root-password, hush, --replicas, "1", --token, $TOKEN]
env: {API_KEY: "1", LEVEL: "1"}
options: {token: hush-2, auth: {default: basic, allowed: [basic, none]}}
setup: curl -u root:hush-3 localhost
tls: {cert: cert.pem, key: key.pem}
http:
  read: {get: /$KEY, headers: {Authorization: Bearer hush-4, X-Api-Key: $TOKEN}}
`, "cert.pem", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n", "key.pem", "-----BEGIN PRIVATE KEY-----\nhush\n-----END PRIVATE KEY-----\n"))
	if err != nil {
		t.Fatal(err)
	}
	stored := checkConcealed(t, f, "API_KEY AUTHORIZATION PASSWORD ROOT_PASSWORD TLS_KEY TOKEN")
	if !strings.Contains(stored, `"--replicas","1"`) || !strings.Contains(stored, `"LEVEL":"1"`) {
		t.Errorf("a short secret is replaced where it is none: %s", stored)
	}
}
