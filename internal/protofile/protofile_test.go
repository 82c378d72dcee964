package protofile

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/internal/base/lists"
)

const service = `syntax = "proto3"; package a.v1;
import "common/item.proto";
import "validate/validate.proto";
import "google/protobuf/wrappers.proto";
service Shelf { rpc Save(All) returns (All); rpc Watch(All) returns (stream All); }
message All {
  enum Code { option allow_alias = true; OK = 0; BUSY = 1; SLOW = 1; }
  optional string text_field = 1 [(validate.rules).string.min_len = 1];
  oneof one { uint64 count = 2; bool on = 3; Code code = 4; double ratio = 9; common.Item item = 5; google.protobuf.BytesValue box = 6; Many many = 7; }
}
message Many { repeated bytes list = 1; map<string, bytes> table = 2; }`

const item = `syntax = "proto3"; package common; message Item { bytes data = 1; bool found = 2; }`

// compile writes some files, and compiles those that are named.
func compile(t testing.TB, files map[string]string, names ...string) ([]byte, error) {
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return Compile(lists.Map(names, func(name string) string { return filepath.Join(dir, name) }), os.ReadFile)
}

var project = map[string]string{"api/v1/a.proto": service, "common/item.proto": item}

func shelf(t testing.TB) Methods {
	description, err := compile(t, project, "api/v1/a.proto")
	if err != nil {
		t.Fatal(err)
	}
	all, _ := Open(description)
	return all
}

func TestImports(t *testing.T) {
	here, _ := compile(t, project, "api/v1/a.proto", "common/item.proto")
	moved := map[string]string{"a.proto": service, "elsewhere/item.proto": item}
	if there, err := compile(t, moved, "a.proto", "elsewhere/item.proto"); err != nil || !bytes.Equal(here, there) {
		t.Errorf("the description depends on where the files are (error %v)", err)
	}
	for text, want := range map[string]string{service: "cannot find the import common/item.proto", "message {": "a.proto:1:9", `import "a.proto";`: "cycle"} {
		if _, err := compile(t, map[string]string{"a.proto": text}, "a.proto"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got error %v, want %q", err, want)
		}
	}
}

func TestFind(t *testing.T) {
	all := shelf(t)
	for name, want := range map[string]string{"Shelf/Save": "<nil>", "/a.v1.Shelf/Save": "<nil>", "helf/Save": "unknown", "Shelf/Safe": "Shelf/Save", "Shelf/Watch": "stream"} {
		if _, err := all.Find(name); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got error %v, want %q", name, err, want)
		}
	}
}

var conversions = map[string]string{
	``:                                    `{}`,
	`{"textField":12}`:                    `{"text_field":"12"}`,
	`{"count":"18446744073709551615"}`:    `{"count":18446744073709551615}`,
	`{"on":"true"}`:                       `{"on":true}`,
	`{"code":"BUSY"}`:                     `{"code":"BUSY"}`,
	`{"ratio":"NaN"}`:                     `{"ratio":"NaN"}`,
	`{"item":{"data":[1,2]}}`:             `{"item":{"data":"[1,2]","found":false}}`,
	`{"box":"<a>"}`:                       `{"box":"<a>"}`,
	`{"many":{"list":["base64:AP8=",1]}}`: `{"many":{"list":["base64:AP8=","1"],"table":{}}}`,
	`{"many":{"table":{"k":"v"}}}`:        `{"many":{"list":[],"table":{"k":"v"}}}`,
	`{"item":{"date":1}}`:                 `Item has no field "date"`,
	`{"count":"x"}`:                       `invalid value`,
}

func TestJSON(t *testing.T) {
	all := shelf(t)
	for in, want := range conversions {
		m, err := FromJSON(all[0].Input(), []byte(in))
		got := fmt.Sprint(err)
		if err == nil {
			got = string(ToJSON(m))
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s becomes %s, want %s", in, got, want)
		}
	}
}

func FuzzJSON(f *testing.F) {
	for _, in := range slices.Sorted(maps.Keys(conversions)) {
		f.Add([]byte(in))
	}
	input := shelf(f)[0].Input()
	f.Fuzz(func(t *testing.T, in []byte) {
		if first, err := FromJSON(input, in); err == nil {
			if second, err := FromJSON(input, ToJSON(first)); err != nil || !bytes.Equal(ToJSON(first), ToJSON(second)) {
				t.Errorf("%s does not convert back (error %v)", ToJSON(first), err)
			}
		}
	})
}
