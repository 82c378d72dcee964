package reports

import (
	"bytes"
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// follows checks JSON against one of the documented schemas.
func follows(t *testing.T, schema string, b []byte) error {
	t.Helper()
	compiler := jsonschema.NewCompiler()
	compiler.AssertFormat()
	s, err := compiler.Compile(filepath.Join("..", "docs", "schema", schema))
	if err != nil {
		t.Fatal(err)
	}
	v, err := jsonschema.UnmarshalJSON(bytes.NewReader(b))
	if err != nil {
		t.Fatal(err)
	}
	return s.Validate(v)
}

func TestJSONFollowsItsSchema(t *testing.T) {
	for name, s := range small {
		run, rep := s.run()
		if err := follows(t, "results.schema.json", written(t, JSON, run, rep)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if err := follows(t, "findings.schema.json", written(t, Findings, run, rep)); err != nil {
			t.Errorf("the findings of %s: %v", name, err)
		}
	}
	run, rep := poisoned(t)
	if err := follows(t, "results.schema.json", written(t, JSON, run, rep)); err != nil {
		t.Errorf("hostile: %v", err)
	}
	b, err := json.Marshal(night())
	if err != nil {
		t.Fatal(err)
	}
	if err := follows(t, "soak.schema.json", b); err != nil {
		t.Error(err)
	}
	var findings bytes.Buffer
	if err := errors.Join(WriteSoakFindings(&findings, "night", night()), follows(t, "findings.schema.json", findings.Bytes())); err != nil {
		t.Error(err)
	}
	for schema, bad := range map[string]string{
		"results.schema.json": `{"version":1,"verdict":"fine","reason":"","results":[]}`,
		"soak.schema.json":    strings.Replace(string(b), `"number":`, `"numbr":`, 1),
	} {
		if follows(t, schema, []byte(bad)) == nil {
			t.Errorf("%s allows %s", schema, bad)
		}
	}
}
