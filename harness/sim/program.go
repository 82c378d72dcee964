package sim

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"runtime/debug"
	"slices"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/experimental"
)

// Program is a program for WebAssembly (GOOS=wasip1 GOARCH=wasm) that simulated nodes run. It is
// safe for concurrent use.
type Program struct {
	runtime  wazero.Runtime
	compiled wazero.CompiledModule
	memories memories
	checksum uint32
}

// Checksum returns a short hash of the program's code.
func (p *Program) Checksum() string { return fmt.Sprintf("%08x", p.checksum) }

// LoadProgram compiles a program, which takes some seconds. cache is a directory for compiled
// programs, from which later calls can load them quickly; "" means no cache.
func LoadProgram(ctx context.Context, wasm []byte, cache string) (*Program, error) {
	config := wazero.NewRuntimeConfig()
	if cache != "" {
		c, err := wazero.NewCompilationCacheWithDir(cache)
		if err != nil {
			return nil, fmt.Errorf("open the cache of compiled programs: %w", err)
		}
		config = config.WithCompilationCache(c)
	}
	ctx = experimental.WithCompilationWorkers(ctx, 2)
	p := &Program{runtime: wazero.NewRuntimeWithConfig(ctx, config), checksum: crc32.ChecksumIEEE(wasm)}
	err := exportCalls(ctx, p.runtime)
	if err == nil {
		p.compiled, err = p.runtime.CompileModule(ctx, wasm)
	}
	if err == nil {
		err = p.memories.check()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("load the nodes' program for the simulation: %w", err), p.runtime.Close(ctx))
	}
	return p, nil
}

// Unchecked reports whether rift was built with the faster copy of wazero, which leaves checks of
// addresses to the hardware. See package engine.
func Unchecked() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.ContainsFunc(info.Deps, func(m *debug.Module) bool { return m.Path == "github.com/tetratelabs/wazero" && m.Replace != nil })
}

// Close releases the program.
func (p *Program) Close(ctx context.Context) error {
	if p == nil {
		return nil
	}
	err := p.runtime.Close(ctx)
	p.memories.close()
	return err
}
