package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// change replaces a string in a file.
type change struct{ file, old, new string }

// changes removes the address checks from wazero's compiled code, and makes guests start and run
// faster.
var changes = append([]change{
	// The address of each access is the memory's beginning plus 32 bits. The instruction adds its
	// own offset of up to 32 bits.
	{
		file: lowering,
		old: `func (c *Compiler) memOpSetup(baseAddr ssa.Value, constOffset, operationSizeInBytes uint64) (address ssa.Value) {
`,
		new: `func (c *Compiler) memOpSetup(baseAddr ssa.Value, _, _ uint64) (address ssa.Value) {
	extended := c.ssaBuilder.AllocateInstruction().AsUExtend(baseAddr, 32, 64).Insert(c.ssaBuilder).Return()
	return c.ssaBuilder.AllocateInstruction().AsIadd(c.getMemoryBaseValue(false), extended).Insert(c.ssaBuilder).Return()
}

func (c *Compiler) checkedMemOpSetup(baseAddr ssa.Value, constOffset, operationSizeInBytes uint64) (address ssa.Value) {
`,
	},
	{ // If a memory were not fully reserved, guests could overwrite the memory of this program.
		file: "internal/wasm/memory.go",
		old: `	return &MemoryInstance{
		Buffer:            buffer,
`,
		new: `	if uint64(cap(buffer)) < 1<<33 {
		panic("this engine does not check addresses: it needs memory that is reserved as a whole")
	}
	return &MemoryInstance{
		Buffer:            buffer,
`,
	},
	// A node's code takes 40 MB, and five nodes take turns in it. Huge pages make that faster.
	{
		file: "internal/platform/mmap_linux.go",
		old: `	return unix.Mmap(-1, 0, size, prot, flag)
`,
		new: `	b, err := unix.Mmap(-1, 0, size, prot, flag)
	if err == nil {
		_ = unix.Madvise(b, unix.MADV_HUGEPAGE) // optional: not every system has huge pages
	}
	return b, err
`,
	},
	// Each start of a node evaluates some ten thousand addresses of functions and data, all of them
	// constants.
	{
		file: "internal/wasm/const_expr.go",
		old: `func evaluateConstExprInModuleInstance(e *ConstantExpression, m *ModuleInstance) []uint64 {
`,
		new: `func evaluateConstExprInModuleInstance(e *ConstantExpression, m *ModuleInstance) []uint64 {
	if last := len(e.Data) - 1; last > 1 && e.Data[0] == OpcodeI32Const {
		if v, n, err := leb128.LoadInt32(e.Data[1:]); err == nil && int(n) == last-1 {
			return []uint64{uint64(uint32(v))}
		}
	}
	if last := len(e.Data) - 1; last > 1 && e.Data[0] == OpcodeRefFunc {
		if v, n, err := leb128.LoadUint32(e.Data[1:]); err == nil && int(n) == last-1 {
			return []uint64{uint64(m.Engine.FunctionInstanceReference(Index(v)))}
		}
	}
`,
	},
	{ // The two engines must not share compiled code.
		file: "internal/engine/wazevo/engine_cache.go",
		old:  `'W', 'A', 'Z', 'E', 'V', 'O'`,
		new:  `'U', 'N', 'C', 'H', 'E', 'C', 'K', 'E', 'D', '2'`,
	},
}, directJumps...)

// errOther is the error for a version of wazero that the changes do not fit.
var errOther = errors.New("this version of " + module + " is not the one that the patch was written for")

// patch copies the sources of wazero that a program needs, and applies the changes.
func patch(from, to string) error {
	left := slices.Clone(changes)
	err := filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		if e.IsDir() {
			if slices.Contains([]string{"cmd", "examples", "imports", "site", "testdata", "integration_test", "packaging"}, e.Name()) {
				return fs.SkipDir
			}
			return nil
		}
		if source := strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go"); !source && !strings.HasSuffix(name, ".s") && name != "go.mod" && name != "LICENSE" {
			return nil
		}
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		left = slices.DeleteFunc(left, func(c change) bool {
			if c.file != filepath.ToSlash(name) || bytes.Count(b, []byte(c.old)) != 1 {
				return false
			}
			b = bytes.Replace(b, []byte(c.old), []byte(c.new), 1)
			return true
		})
		return update(filepath.Join(to, name), b)
	})
	if err != nil {
		return fmt.Errorf("copy %s: %w", module, err)
	}
	if len(left) > 0 {
		return fmt.Errorf("%s lacks the code to patch: %w", left[0].file, errOther)
	}
	return nil
}

// update writes a file, unless it already has this content.
func update(path string, b []byte) error {
	if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, b) {
		return nil
	}
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, b, 0o644))
}
