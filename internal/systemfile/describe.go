package systemfile

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// Schema returns the JSON schema of a system's file, with which editors complete and check fields.
// It has a line for each field.
func Schema() ([]byte, error) {
	var b bytes.Buffer
	b.WriteString(`{
  "$schema": "https://json-schema.org/draft/2020-12/schema",
  "title": "A system under test, for Rift",
  "description": "What nodes run, how they are started, and how clients talk to them.",
  "type": "object",
  "additionalProperties": false,
  "patternProperties": {"^x-": true},
  "properties": {
`)
	for i, f := range systemFields {
		property, err := marshal(whole.schema["properties"].(map[string]any)[f.name])
		if err != nil {
			return nil, err
		}
		end := ","
		if i == len(systemFields)-1 {
			end = ""
		}
		fmt.Fprintf(&b, "    %q: %s%s\n", f.name, property, end)
	}
	b.WriteString("  }\n}\n")
	return b.Bytes(), nil
}

// marshal returns a value as JSON in one line. Signs such as < stay as they are.
func marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	out := json.NewEncoder(&b)
	out.SetEscapeHTML(false)
	err := out.Encode(v)
	return bytes.TrimSpace(b.Bytes()), err
}

// Documented is a field as the docs show it.
type Documented struct{ Name, Value, Doc string }

// Fields returns the fields of each part of a system's file: of the file itself, of what a node
// runs, of clients, and of what stands within these.
func Fields() map[string][]Documented {
	return map[string][]Documented{
		"system":  documented(fileFields),
		"node":    documented(roleFields),
		"ports":   documented(portFields),
		"client":  documented(clientFields),
		"request": documented(requestFields),
		"sql":     documented(sqlFields),
		"redis":   documented(redisFields),
		"tls":     documented(tlsFields),
		"option":  documented(optionFields),
		"fault":   documented(faultFields),

		"kubernetes": documented(kubernetesFields),
	}
}

func documented[S any](fields []field[S]) (all []Documented) {
	for _, f := range fields {
		all = append(all, Documented{f.name, f.what, f.doc})
	}
	return all
}
