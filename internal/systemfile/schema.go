package systemfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"rift/internal/base/lists"
	"rift/internal/base/yamlconf"
)

// Schema returns the JSON schema of a system file, which editors use to complete and validate
// fields. Each top-level field is on one line.
func Schema() ([]byte, error) {
	var b bytes.Buffer
	b.WriteString(`{
  "$schema": "https://json-schema.org/draft/2020-12/schema",
  "title": "Rift system file",
  "description": "What the nodes run, how to start them, and how clients talk to them.",
  "type": "object",
  "additionalProperties": false,
  "patternProperties": {"^x-": true},
  "properties": {
`)
	for i, f := range systemFields {
		property, err := marshal(documentType.Schema["properties"].(map[string]any)[f.Name])
		if err != nil {
			return nil, err
		}
		end := ","
		if i == len(systemFields)-1 {
			end = ""
		}
		fmt.Fprintf(&b, "    %q: %s%s\n", f.Name, property, end)
	}
	b.WriteString("  }\n}\n")
	return b.Bytes(), nil
}

// marshal returns a value as JSON on one line, without escaping characters such as <.
func marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	out := json.NewEncoder(&b)
	out.SetEscapeHTML(false)
	err := out.Encode(v)
	return bytes.TrimSpace(b.Bytes()), err
}

// Documented is a field as the manual shows it.
type Documented struct{ Name, Value, Doc string }

// Fields returns the fields of a system file for the manual, by the name of their table.
func Fields() map[string][]Documented {
	return map[string][]Documented{
		"system":    documented(fileFields),
		"node":      documented(roleFields),
		"ports":     documented(portFields),
		"client":    documented(clientFields),
		"request":   documented(requestFields),
		"sql":       documented(sqlFields),
		"redis":     documented(redisFields),
		"tls":       documented(tlsFields),
		"option":    documented(optionFields),
		"fault":     documented(faultFields),
		"step":      documented(ownStepFields),
		"admin":     documented(ownOperationFields),
		"members":   documented(memberFields),
		"list":      documented(ownListFields),
		"backup":    documented(backupFields),
		"recover":   documented(recoverFields),
		"action":    documented(ownActionFields),
		"operation": documented(generationFields),
		"check":     documented(expectationFields),
		"store":     documented(slices.Concat(storeFields, serviceFields)),
		"vary":      documented(varyFields),

		"invariants": documented(invariantFields),
		"kubernetes": documented(kubernetesFields),
	}
}

func documented[S any](fields []yamlconf.Field[S]) []Documented {
	return lists.Map(fields, func(f yamlconf.Field[S]) Documented { return Documented{f.Name, f.What, f.Doc} })
}
