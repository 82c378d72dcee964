package secret

import (
	"strings"
	"testing"
)

func TestWhichVariablesAreStoredAndMasked(t *testing.T) {
	const stored, withheld, masked = "stored", "withheld", "masked"
	for variable, want := range map[string]string{
		"LANG=C.UTF-8": stored, "CI=true": stored, "VERBOSE=2": stored, "FIXTURES=" + t.TempDir(): stored,
		"GITHUB_SHA=9fceb02d0ae598e95dc970b74767f19372d61af8": stored,

		"REGION=us-east-1": withheld, "SUITE=integration": withheld, "ONLY=TestHTTP2ServerPush": withheld,
		"PYTHON=python3.11": withheld, "PIN=4711": withheld, "MAX_TOKENS=100000": withheld, "DB_PASSWORD=postgres": withheld,

		"ANY=q8Zr2LmX0pTb": masked, "ANY=Summer2031!": masked, "ANY=correct horse battery staple": masked,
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
