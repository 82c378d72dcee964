package secret

import (
	"strings"
	"testing"
)

func TestWhichVariablesAreStoredAndMasked(t *testing.T) {
	const stored, withheld, masked = "stored", "withheld", "masked"
	t.Setenv(SecretsVariable, "acme_*, *.lic")
	t.Setenv(PublicVariable, "DEMO_TOKEN")
	for variable, want := range map[string]string{
		"LANG=C.UTF-8": stored, "CI=true": stored, "VERBOSE=2": stored, "FIXTURES=" + t.TempDir(): stored,
		"GITHUB_SHA=9fceb02d0ae598e95dc970b74767f19372d61af8": stored,

		"REGION=us-east-1": stored, "SUITE=integration": stored, "ONLY=TestHTTP2ServerPush": stored, "PYTHON=python3.11": stored,
		"MAX_TOKENS=100000": stored, "WORKERS=12": stored, "LIMIT=1073741824": stored, "RATIO=-0.25": stored, "WAIT=1m30s": stored,
		"API=http://localhost:8080/v1/items": stored, "OPTS=-j4 --log-level=debug": stored, "FEATURES=fast_path,compression,tls": stored,
		"RUN_AS_USER=app:app": stored, "DEMO_TOKEN=q8Zr2LmX0pTb": stored,

		"PIN=4711": withheld, "DB_PASSWORD=postgres": withheld, "UNSEAL_KEY=swordfish": withheld,

		"ETCDCTL_USER=root:swordfish": masked, "PASSWORD_DB=swordfish": masked, "DBPASS=swordfish": masked, "ACME_ID=swordfish": masked,
		"OPTS=--password=swordfish": masked,
		"ANY=q8Zr2LmX0pTb":          masked, "ANY=Summer2031!": masked, "ANY=correct horse battery staple": masked,
		"ANY=https://chat.example/hooks/q8Zr2LmX0pTb": masked, "DATABASE=mysql://me:swordfish@db": masked,
		"GOFLAGS=-ldflags=-X=main.token=q8Zr2LmX0pTb": masked, "DB_PASSWORD=swordfish": masked,
	} {
		name, value, _ := strings.Cut(variable, "=")
		e, got := InVariables([]string{variable}), withheld
		if e.Known.IsHarmless(name, value) {
			got = stored
		} else if append(e.Known, e.Possible...).Redactor().Text(value) != value {
			got = masked
		}
		if got != want {
			t.Errorf("%s is %s, want %s", variable, got, want)
		}
	}
}
