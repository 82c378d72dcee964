//go:build linux && amd64

package tracee

import (
	"debug/elf"
	"fmt"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Every traced process maps one file. Its first page has a vDSO that replaces the kernel's, and the
// code that accepts offers. The rest is [Shared].
const (
	pageSize      = 4096
	vdsoAddress   = 0x7efe_0000_0000 // ThreadSanitizer allows mappings only in a few ranges
	acceptAddress = vdsoAddress + pageSize - acceptSize
	sharedAddress = vdsoAddress + pageSize
	sharedSize    = uint64(unsafe.Sizeof(Shared{}))

	// Zeros is the address of some zero bytes in every traced process.
	Zeros = sharedAddress + uint64(unsafe.Offsetof(Shared{}.zeros))
	// Scratch is the address of 1 KiB that injected calls may write to.
	Scratch = sharedAddress + uint64(unsafe.Offsetof(Shared{}.spare))
)

// CreatePages creates the file that all traced processes map, and returns its shared part.
func CreatePages(path string) (*Shared, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content := make([]byte, pageSize+sharedSize)
	copy(content, vdso())
	copy(content[HookAddress-vdsoAddress:], hookCode+returnCode)
	copy(content[goAcceptAddress-vdsoAddress:], goMoves)
	copy(content[acceptAddress-vdsoAddress:], acceptCode()[:])
	if _, err := f.Write(content); err != nil {
		return nil, err
	}
	shared, err := unix.Mmap(int(f.Fd()), pageSize, int(sharedSize), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("map %s: %w", path, err)
	}
	return (*Shared)(unsafe.Pointer(&shared[0])), nil
}

// functions are those of the vDSO, in the order of their code. It has no getrandom and no getcpu,
// so these become system calls.
var functions = []struct{ name, code string }{
	{
		"__vdso_clock_gettime", "" +
			"\x83\xff\x07" + //                             cmp    edi, 7
			"\x77\x3b" + //                                 ja     call
			"\x49\xb8\x00\x10\x00\x00\xfe\x7e\x00\x00" + // movabs r8, sharedAddress
			"\x89\xfa" + //                                 mov    edx, edi
			"\x49\x8b\x44\xd0\x18" + //                     mov    rax, [r8+Offsets+8*rdx]
			"\x48\x85\xc0" + //                             test   rax, rax
			"\x78\x25" + //                                 js     call
			"\x49\xff\x08" + //                             dec    [r8+Budget]
			"\x78\x20" + //                                 js     call
			"\x49\x8b\x48\x10" + //                         mov    rcx, [r8+Step]
			"\x49\x01\x48\x08" + //                         add    [r8+Now], rcx
			"\x49\x03\x40\x08" + //                         add    rax, [r8+Now]
			"\x31\xd2" + //                                 xor    edx, edx
			"\xb9\x00\xca\x9a\x3b" + //                     mov    ecx, 1e9
			"\x48\xf7\xf1" + //                             div    rcx
			"\x48\x89\x06" + //                             mov    [rsi], rax
			"\x48\x89\x56\x08" + //                         mov    [rsi+8], rdx
			"\x31\xc0\xc3" + //                             return 0
			"\xb8\xe4\x00\x00\x00" + //               call: mov    eax, SYS_clock_gettime
			"\x0f\x05\xc3", //                              syscall; ret
	},
	{
		"__vdso_gettimeofday", "" +
			"\x48\x85\xff" + //         test rdi, rdi
			"\x74\x1c" + //             jz   done
			"\x48\x89\xfe" + //         mov  rsi, rdi
			"\x31\xff" + //             xor  edi, edi
			"\xe8\xa9\xff\xff\xff" + // call __vdso_clock_gettime
			"\x48\x8b\x46\x08" + //     mov  rax, [rsi+8]
			"\x31\xd2" + //             xor  edx, edx
			"\xb9\xe8\x03\x00\x00" + // mov  ecx, 1000
			"\x48\xf7\xf1" + //         div  rcx
			"\x48\x89\x46\x08" + //     mov  [rsi+8], rax
			"\x31\xc0\xc3", //    done: return 0
	},
	{
		"__vdso_time", "" +
			"\x49\x89\xf9" + //         mov  r9, rdi
			"\x48\x83\xec\x18" + //     sub  rsp, 24
			"\x48\x89\xe6" + //         mov  rsi, rsp
			"\x31\xff" + //             xor  edi, edi
			"\xe8\x83\xff\xff\xff" + // call __vdso_clock_gettime
			"\x48\x8b\x04\x24" + //     mov  rax, [rsp]
			"\x48\x83\xc4\x18" + //     add  rsp, 24
			"\x4d\x85\xc9" + //         test r9, r9
			"\x74\x03" + //             jz   done
			"\x49\x89\x01" + //         mov  [r9], rax
			"\xc3", //            done: ret
	},
}

// afterSyscall is the address behind the SYSCALL instruction with which the first function ends.
var afterSyscall = vdsoAddress + uint64(unsafe.Offsetof(vdsoImage{}.code)) + uint64(len(functions[0].code)-len("\xc3"))

// vdsoImage is the smallest shared library that C libraries and Go accept as a vDSO.
type vdsoImage struct {
	header   elf.Header64
	segments [2]elf.Prog64
	dynamic  [10]elf.Dyn64
	symbols  [4]elf.Sym64
	hash     [7]uint32
	versions [2]version // of the library, and of its functions
	which    [4]uint16  // the version of each symbol
	names    [100]byte
	code     [256]byte
}

// version is an Elf64_Verdef with its Elf64_Verdaux.
type version struct {
	format, flags, number, names uint16
	hash, nameAt, next           uint32
	name, nextName               uint32
}

// vdso returns the content of the vDSO.
func vdso() []byte {
	var v vdsoImage
	const library, release = "linux-vdso.so.1\x00", "LINUX_2.6\x00"
	const libraryHash, releaseHash, nameAt = 0x0deebfa1, 0x03ae75f6, uint32(unsafe.Offsetof(v.versions[0].name))
	names, code := "\x00"+library+release, ""
	v.versions = [...]version{{1, 1, 1, 1, libraryHash, nameAt, uint32(unsafe.Sizeof(version{})), 1, 0}, {1, 0, 2, 1, releaseHash, nameAt, 0, uint32(1 + len(library)), 0}}
	v.which = [...]uint16{0, 2, 2, 2}
	for i, f := range functions {
		v.symbols[i+1] = elf.Sym64{
			Name: uint32(len(names)), Info: elf.ST_INFO(elf.STB_GLOBAL, elf.STT_FUNC), Shndx: 1,
			Value: uint64(unsafe.Offsetof(v.code)) + uint64(len(code)), Size: uint64(len(f.code)),
		}
		names, code = names+f.name+"\x00", code+f.code
	}
	copy(v.names[:], names)
	copy(v.code[:], code)
	v.hash = [...]uint32{1, 4, 3, 0, 0, 1, 2} // one bucket and four symbols, chained from the last
	entry := func(tag elf.DynTag, value uintptr) elf.Dyn64 { return elf.Dyn64{Tag: int64(tag), Val: uint64(value)} }
	v.dynamic = [...]elf.Dyn64{
		entry(elf.DT_SONAME, 1), entry(elf.DT_HASH, unsafe.Offsetof(v.hash)),
		entry(elf.DT_SYMTAB, unsafe.Offsetof(v.symbols)), entry(elf.DT_SYMENT, elf.Sym64Size),
		entry(elf.DT_STRTAB, unsafe.Offsetof(v.names)), entry(elf.DT_STRSZ, uintptr(len(names))),
		entry(elf.DT_VERSYM, unsafe.Offsetof(v.which)), entry(elf.DT_VERDEF, unsafe.Offsetof(v.versions)), entry(elf.DT_VERDEFNUM, uintptr(len(v.versions))),
		{},
	}
	at, size := uint64(unsafe.Offsetof(v.dynamic)), uint64(unsafe.Sizeof(v.dynamic))
	v.segments = [...]elf.Prog64{
		{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Filesz: pageSize, Memsz: pageSize, Align: pageSize},
		{Type: uint32(elf.PT_DYNAMIC), Flags: uint32(elf.PF_R), Off: at, Vaddr: at, Filesz: size, Memsz: size, Align: 8},
	}
	v.header = header(elf.ET_DYN, len(v.segments))
	return Bytes([]vdsoImage{v})
}

// header returns the header of an ELF file in which the headers of its segments follow.
func header(kind elf.Type, segments int) elf.Header64 {
	const size = uint16(unsafe.Sizeof(elf.Header64{}))
	return elf.Header64{
		Ident: [16]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
		Type:  uint16(kind), Machine: uint16(elf.EM_X86_64), Version: uint32(elf.EV_CURRENT),
		Ehsize: size, Phoff: uint64(size), Phentsize: uint16(unsafe.Sizeof(elf.Prog64{})), Phnum: uint16(segments),
	}
}
