//go:build linux && amd64

package code

import (
	"testing"

	"rift/harness/need"
)

func TestFilesAreIdentifiedByTheirContents(t *testing.T) {
	t.Parallel()
	const (
		main  = "int main() { return 0; }"
		large = `asm(".text; .fill 20000, 1, 0x90");`
		calls = "__attribute__((weak)) int Py_BytesMain(); int main() { return Py_BytesMain(); }"
	)
	library := []string{"-shared"}
	for name, c := range map[string]struct {
		source string
		flags  []string
		want   Identity
	}{
		"a store":                  {main, []string{"-rdynamic"}, Identity{}},
		"a static store":           {"void _start() {} void __libc_start_main() {}", []string{"-static-pie", "-nostdlib", "-rdynamic"}, Identity{}},
		"a store with a script":    {`const char *s = "shift $((OPTIND - 1))";` + main, nil, Identity{}},
		"a store that uses Python": {large + calls, nil, Identity{}},
		"Python's launcher":        {calls, nil, Identity{Role: Interpreter}},
		"a module of Python":       {"void PyInit_kv() {}", library, Identity{Role: Interpreter, Library: true}},
		"Node.js":                  {"void napi_module_register() {}" + large + main, []string{"-rdynamic"}, Identity{Role: VirtualMachine}},
		"a module of Node.js":      {"void napi_module_register(); void f() { napi_module_register(); }", library, Identity{Library: true}},
		"musl":                     {"void __libc_start_main() {} void _dl_debug_state() {}", library, Identity{Role: CLibrary, Library: true}},
	} {
		if got, err := Identify(compile(t, c.source, c.flags...), "sum", ""); got.Role != c.want.Role || got.Library != c.want.Library || err != nil {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

func TestTheMachinesOwnFilesAreIdentified(t *testing.T) {
	t.Parallel()
	for program, want := range map[string]Identity{
		"sh": {Role: Shell}, "bash": {Role: Shell}, "/usr/bin/python3": {Role: Interpreter}, "/lib64/ld-linux-x86-64.so.2": {Role: Loader, Library: true},
	} {
		cache := t.TempDir()
		for _, path := range []string{need.Program(t, program), "only in the cache"} {
			if got, err := Identify(path, "sum", cache); got.Role != want.Role || got.Library != want.Library || got.IsPython() != (want.Role == Interpreter) || err != nil {
				t.Errorf("%s, %s: got %+v, %v", program, path, got, err)
			}
		}
	}
}
