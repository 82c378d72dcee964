package systemfile

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestAFileTakesSecretsFromTheEnvironment(t *testing.T) {
	const token = "Zq7v$Xk29TfLm4"
	t.Setenv("MY_TOKEN", token)
	t.Setenv("COLOUR", "green")
	const node = "image: kv\nport: 1\n"
	for _, use := range []string{
		"redis: {}\nenv: {API_TOKEN: $MY_TOKEN}",
		"redis: {}\nenv: {MY_TOKEN: $MY_TOKEN}",
		"redis: {}\nrun: [-x, '${MY_TOKEN}']",
		"redis: {password: $MY_TOKEN}",
		"http: {read: {get: /$KEY, headers: {X: Bearer $MY_TOKEN}}, write: {put: /$KEY, body: $VALUE}}",
	} {
		f, err := parse("kv.yaml", []byte(node+use))
		if err != nil {
			t.Fatalf("%s: %v", use, err)
		}
		if got := f.OptionVariables(nil)["MY_TOKEN"]; got != token || f.Client.Redis != nil && strings.Contains(f.Client.Redis.Password, "MY_TOKEN") {
			t.Errorf("%s: the variable is %q, and the client %+v", use, got, f.Client.Redis)
		}
		concealed, names := f.Concealed()
		if stored, _ := json.Marshal(concealed); strings.Contains(string(stored), "Xk29") || strings.Join(names, " ") != "MY_TOKEN" {
			t.Errorf("%s: a run needs %q, and stores %s", use, names, stored)
		}
	}
	for use, want := range map[string]string{
		"redis: {}\nenv: {A: $OTHER_TOKEN}":           "unknown variable $OTHER_TOKEN; set it in the environment",
		"redis: {}\nenv: {OTHER_TOKEN: $OTHER_TOKEN}": "unknown variable $OTHER_TOKEN; set it in the environment",
		"redis: {password: $OTHER_TOKEN}":             "unknown variable $OTHER_TOKEN; set it in the environment",
		"redis: {}\nenv: {A: $COLOUR}":                "unknown variable $COLOUR",
	} {
		if _, err := parse("kv.yaml", []byte(node+use)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", use, err, want)
		}
	}
}
