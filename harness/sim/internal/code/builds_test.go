//go:build linux && amd64

package code

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"rift/harness/need"
)

// These tests read programs as other toolchains and tools leave them.

// rewrite returns a changed copy of a program.
func rewrite(t *testing.T, program string, change func(content []byte, file *elf.File)) string {
	t.Helper()
	content, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	file, err := elf.NewFile(bytes.NewReader(slices.Clone(content)))
	if err != nil {
		t.Fatal(err)
	}
	change(content, file)
	changed := filepath.Join(t.TempDir(), "changed")
	if err := os.WriteFile(changed, content, 0o755); err != nil {
		t.Fatal(err)
	}
	return changed
}

// dropSections removes the section headers, as sstrip does.
func dropSections(content []byte, _ *elf.File) {
	clear(content[0x28:0x30]) // their offset
	clear(content[0x3c:0x40]) // their number, and the one with the names
}

// renameGoSections leaves a Go program with the names that an external linker left before Go 1.26.
func renameGoSections(content []byte, file *elf.File) {
	names := file.Section(".shstrtab")
	table := content[names.Offset:][:names.Size]
	copy(table, bytes.ReplaceAll(bytes.ReplaceAll(table, []byte(".gopclntab"), []byte(".data.rel\x00")), []byte(".go.module"), []byte(".data.rel\x00")))
}

// emptyPointers clears what the loader relocates, as LLVM's linker does.
func emptyPointers(content []byte, file *elf.File) {
	for _, s := range file.Sections {
		if s.Type != elf.SHT_RELA {
			continue
		}
		for r := range slices.Chunk(content[s.Offset:][:s.Size], binary.Size(elf.Rela64{})) {
			for _, p := range file.Progs {
				if at := binary.LittleEndian.Uint64(r) - p.Vaddr; p.Type == elf.PT_LOAD && at < p.Filesz {
					clear(content[p.Off+at:][:wordSize])
				}
			}
		}
	}
}

var sendWithLine = regexp.MustCompile(`^before a channel send \w+\.go:\d+$`)

// checkGoProgram checks the first place of a function, in several forms of a program.
func checkGoProgram(t *testing.T, program, function string) {
	t.Helper()
	for name, change := range map[string]func([]byte, *elf.File){
		"other section names": renameGoSections, "no sections": dropSections, "empty pointers": emptyPointers,
	} {
		f := open(t, rewrite(t, program, change), "")
		if got := syncPlaces(t, f, function); !f.Go || len(got) == 0 || !sendWithLine.MatchString(got[0]) {
			t.Errorf("%s: the places are %q", name, got)
		}
	}
}

func TestGoIsRecognizedWithoutItsSections(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	checkGoProgram(t, self, "code.sample")

	f := open(t, rewrite(t, self, func(content []byte, file *elf.File) { content[file.Section(".gopclntab").Offset+1]++ }), "")
	if !f.Go || len(f.Functions) > 0 {
		t.Errorf("with an obfuscated table, Go is %t, and there are %d functions", f.Go, len(f.Functions))
	}
}

func TestGoInEveryBuildMode(t *testing.T) {
	need.Full(t)
	t.Parallel()
	need.Program(t, "cc")
	for _, flags := range [][]string{
		{"-buildmode=pie", "-ldflags=-s -w"},
		{"-buildmode=pie", "-ldflags=-s -w -linkmode=external"},
		{"-ldflags=-s -w -linkmode=external"},
	} {
		program := filepath.Join(t.TempDir(), "program")
		build := exec.CommandContext(t.Context(), "go", slices.Concat([]string{"build", "-o", program}, flags, []string{"testdata/send.go"})...)
		build.Env = append(os.Environ(), "CGO_ENABLED=1")
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		checkGoProgram(t, program, "main.main")
	}
}

func TestCodeOutsideOfTheTextSection(t *testing.T) {
	t.Parallel()
	const source = `int n;
__attribute__((section(".hot"))) int add() { return __sync_add_and_fetch(&n, 1); }
int main() { return add(); }`
	for segments, flags := range map[int][]string{1: nil, 2: {"-no-pie", "-Wl,--section-start=.hot=0x800000"}} {
		f := open(t, compile(t, source, flags...), "")
		if got := syncPlaces(t, f, "add"); len(got) != 2 || len(f.Segments) != segments {
			t.Errorf("%s: the places are %q, in %d segments", flags, got, len(f.Segments))
		}
	}
}

func TestFunctionsOfStrippedPrograms(t *testing.T) {
	t.Parallel()
	const source = "int n; int main() { return __sync_add_and_fetch(&n, 1); }"
	for name, program := range map[string]string{
		"no index of unwind tables": compile(t, source, "-s", "-Wl,--no-eh-frame-hdr"),
		"no sections":               rewrite(t, compile(t, source), dropSections),
	} {
		f := open(t, program, "")
		if !slices.ContainsFunc(f.Functions, func(fn Function) bool {
			return fn.Own && slices.ContainsFunc(f.Places(fn), func(p Place) bool { return p.Sync })
		}) {
			t.Errorf("%s: none of %d functions has the atomic instruction", name, len(f.Functions))
		}
	}
}
