package code

import (
	"bytes"
	"debug/elf"
	"slices"
	"strings"
)

// This file decides by its contents what a file is. Its name proves nothing: a store may be called
// node, and musl's C library is called like a loader.

// A Role is the part that a file plays in a process.
type Role int

// The roles of a file.
const (
	Application Role = iota // any program or library that has none of the other roles
	Loader                  // a dynamic loader that is nothing else
	CLibrary                // musl's is also its loader
	Generated               // code that a program has written to a file itself, which is not ELF
	Shell
	// A VirtualMachine compiles the store's code at run time, and its threads wait for each other
	// in many ways: Java's, Erlang's, or JavaScript's.
	VirtualMachine
	// Interpreter includes the native modules of a language's runtime. Their functions say nothing
	// about the store.
	Interpreter
)

// An Identity says what a file is. The zero value describes a program of the store.
type Identity struct {
	Role    Role
	Library bool
	Java    bool // it starts Java's virtual machine, or is a native library of the JDK
	// Exports has the offsets in the file of those functions below that it defines.
	Exports map[string]uint64
}

// The functions through which the simulation installs its hooks in a language's runtime.
const (
	ThreadStart     = "pthread_create"
	ClassDefinition = "JVM_DefineClassWithSource"
)

// PythonExports are those of CPython 3.
var PythonExports = []string{"PyGILState_Check", "PyDict_New", "PyRun_StringFlags", "PyErr_Clear"}

// IsPython reports whether the file has the interpreter of CPython 3.
func (id Identity) IsPython() bool { return id.Exports[PythonExports[0]] != 0 }

func exportsOf(file *elf.File) map[string]uint64 {
	offsets := make(map[string]uint64)
	symbols, _ := file.DynamicSymbols() // a static program has none
	for _, s := range symbols {
		if s.Section == elf.SHN_UNDEF || s.Name != ThreadStart && s.Name != ClassDefinition && !slices.Contains(PythonExports, s.Name) {
			continue
		}
		for _, segment := range codeSegments(file) {
			if segment.Contains(s.Value) {
				offsets[s.Name] = segment.Offset + s.Value - segment.Address
			}
		}
	}
	return offsets
}

// A mark is a dynamic symbol that only the files of one role define. One that ends in an
// underscore is a prefix.
type mark struct {
	symbol string
	role   Role
}

// marks is sorted by precedence.
var marks = []mark{
	{"__libc_start_main", CLibrary},
	{"_dl_debug_state", Loader},
	{"JVM_StartThread", VirtualMachine},
	{"JLI_Launch", VirtualMachine},
	{"enif_alloc", VirtualMachine},
	{"napi_module_register", VirtualMachine},
	{"_ZN4node5StartEiPPc", VirtualMachine}, // node::Start
	{"Py_Main", Interpreter},
	{"Py_BytesMain", Interpreter},
	{"_Py_UnixMain", Interpreter},
	{"PyInit_", Interpreter},
	{"perl_run", Interpreter},
	{"ruby_run_node", Interpreter},
	{"Java_java_", Interpreter},
	{"Java_jdk_", Interpreter},
	{"Java_sun_", Interpreter},
	{"JIMAGE_", Interpreter},
	{"__jsvml_", Interpreter},
}

func (m mark) matches(s elf.Symbol) bool {
	return s.Name == m.symbol || strings.HasSuffix(m.symbol, "_") && strings.HasPrefix(s.Name, m.symbol)
}

// Identify reads what the file at a path is. sum and cache are as for [Open].
func Identify(path, sum, cache string) (Identity, error) {
	return cached(cache, "identity", sum, func() (Identity, error) {
		file, err := elf.Open(path)
		if err != nil {
			return Identity{}, err
		}
		defer file.Close()
		id := Identity{Library: isLibrary(file), Exports: exportsOf(file)}
		id.Role = roleOf(file, id.Library)
		imported, _ := file.ImportedLibraries() // a static program has none
		id.Java = id.Role != Application && slices.ContainsFunc(imported, func(name string) bool {
			return name == "libjli.so" || name == "libjvm.so" || name == "libjava.so"
		})
		return id, nil
	})
}

// isLibrary tells a library from a position-independent program, which has the same type.
func isLibrary(file *elf.File) bool {
	flags, _ := file.DynValue(elf.DT_FLAGS_1) // older linkers do not mark programs
	if file.Type != elf.ET_DYN || len(flags) > 0 && elf.DynFlag1(flags[0])&elf.DF_1_PIE != 0 {
		return false
	}
	names, _ := file.DynString(elf.DT_SONAME) // a module has none
	return len(names) > 0 || !slices.ContainsFunc(file.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP })
}

func roleOf(file *elf.File, library bool) Role {
	const launcherSize, shellSize = 16 << 10, 4 << 20 // the most code that each has
	if isGo(file) {
		return Application
	}
	size := codeSize(codeSegments(file))
	symbols, _ := file.DynamicSymbols() // a static program has none
	for _, m := range marks {
		ofLanguage := m.role == VirtualMachine || m.role == Interpreter
		at := slices.IndexFunc(symbols, m.matches)
		switch {
		case at < 0:
		case symbols[at].Section != elf.SHN_UNDEF && (library || ofLanguage):
			return m.role
		case ofLanguage && !library && size <= launcherSize: // it only starts the runtime in a library
			return m.role
		}
	}
	needed, _ := file.ImportedLibraries()
	switch {
	case library && slices.Contains(needed, "libjava.so"), library && slices.Contains(needed, "libjvm.so"):
		return Interpreter
	case !library && size <= shellSize && hasConstant(file, "OPTIND\x00", "BusyBox v"): // every shell has that variable
		return Shell
	}
	return Application
}

// hasConstant reports whether a file's read-only data contains one of some strings.
func hasConstant(file *elf.File, texts ...string) bool {
	var data []byte
	if s := file.Section(".rodata"); s != nil {
		data, _ = s.Data() // or it has none of them
	}
	for _, p := range file.Progs {
		if len(file.Sections) == 0 && p.Type == elf.PT_LOAD && p.Flags&elf.PF_W == 0 {
			data = append(data, contentOf(p)...)
		}
	}
	return slices.ContainsFunc(texts, func(text string) bool { return bytes.Contains(data, []byte(text)) })
}
