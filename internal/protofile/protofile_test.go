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
	for text, want := range map[string]string{
		"message {": "a.proto:1:9", `import "a.proto";`: "cycle", "message A { optional B b = 1; }": "a.proto:1:22: field A.b: unknown type B",
		`import "gone.proto"; message A {} message A {}`: "already defined",
	} {
		if _, err := compile(t, map[string]string{"a.proto": text}, "a.proto"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got error %v, want %q", err, want)
		}
	}
}

// typeOf returns the type of the first field in the request of S/Call, or why it is unknown.
func typeOf(t *testing.T, files map[string]string) string {
	description, err := compile(t, files, "a.proto")
	if err != nil {
		return err.Error()
	}
	all, _ := Open(description)
	method, err := all.Find("S/Call")
	if err != nil {
		return err.Error()
	}
	field := method.Input().Fields().Get(0)
	if field.Enum() != nil {
		return "enum " + string(field.Enum().FullName())
	}
	return "message " + string(field.Message().FullName())
}

const (
	proto3 = `syntax = "proto3"; `
	call   = ` service S { rpc Call(In) returns (In); }`
)

func TestNamesAreResolvedAsByProtoc(t *testing.T) {
	for text, want := range map[string]string{
		proto3 + `package p; enum Err { OK = 0; } message In { Err Err = 1; }`:                                 "enum p.Err",
		proto3 + `package p; message Item {} message In { Item a = 1; int32 Item = 2; }`:                       "message p.Item",
		proto3 + `package p; message Item {} message In { oneof Item { Item a = 1; } }`:                        "message p.Item",
		proto3 + `package p; message Item {} message In { enum Kind { Item = 0; } Item a = 1; }`:               "message p.Item",
		proto3 + `package p; message Item {} message In { p.Item p = 1; }`:                                     "message p.Item",
		proto3 + `package p; message Item {} message In { message Item {} Item a = 1; }`:                       "message p.In.Item",
		proto3 + `package p; message Item {} message In { message p {} p.Item a = 1; }`:                        "resolved to p.In.p.Item",
		proto3 + `package p.q; import "private.proto"; import "outer.proto"; message In { Item a = 1; }`:       "message p.Item",
		proto3 + `package p.q; import "public.proto"; import "outer.proto"; message In { Item a = 1; }`:        "message p.q.Item",
		proto3 + `import "google/rpc/status.proto"; message In { google.rpc.Status status = 1; }`:              "message google.rpc.Status",
		`package p; message In { optional group Item = 1 {} extensions 9; extend In { optional In in = 9; } }`: "message p.In.Item",
		`edition = "2024"; import option "gone.proto"; option features.enforce_naming_style = STYLE_LEGACY;
			export message In { local enum E { A = 0; } E e = 1; }`: "enum In.E",
	} {
		got := typeOf(t, map[string]string{
			"a.proto": text + call, "outer.proto": "package p; message Item {}", "inner.proto": "package p.q; message Item {}",
			"private.proto": `import "inner.proto";`, "public.proto": `import public "inner.proto";`,
		})
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestACallNeedsOnlyTheImportsOfItsMessages(t *testing.T) {
	const others = ` message Other { Gone Gone = 1; map<string, .x.Gone> all = 2; repeated x.Kind kinds = 3 [packed = true]; }
		service Others { rpc Call(x.Gone) returns (Other); }`
	const missing = "; cannot find the import x/gone.proto: add its file"
	for text, want := range map[string]string{
		`import "x/gone.proto"; message In { In in = 1 [(x.rule) = true]; }`: "message In",
		`import "x/gone.proto"; message In { In in = 1; Other other = 2; }`:  "unknown type Gone for Other.Gone" + missing,
		`import "x/gone.proto"; message In { map<string, x.Gone> all = 1; }`: "unknown type x.Gone for In.AllEntry.value" + missing,
		`import "x/gone.proto";`:                                              "unknown type In for S.Call" + missing,
		`import "public.proto"; message In { In in = 1; }`:                    "message In",
		`import "public.proto"; message In { x.Gone gone = 1; }`:              "unknown type x.Gone for In.gone" + missing,
		`import "user.proto"; import "x/gone.proto"; message In { U u = 1; }`: "unknown type x.Gone for U.gone" + missing,
		`import "user.proto"; import "x/gone.proto"; message In { V v = 1; }`: "message V",
	} {
		got := typeOf(t, map[string]string{
			"a.proto": proto3 + text + call + others, "public.proto": `import public "x/gone.proto";`,
			"user.proto": proto3 + `import "x/gone.proto"; message U { x.Gone gone = 1; } message V {}`,
		})
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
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
