//go:build linux && amd64

package kernel

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/rootfs"
	"rift/harness/sim/internal/tracee"
	"rift/internal/base/inode"
)

// A machine's /proc has a link to the real directory of each of its processes. Programs may open
// the files there that a seed repeats. This file generates some of the others, and the rest are
// missing. Programs see a directory in place of the link, since the real one may have another
// number; see [tracee.ProcID].

var (
	// processFile matches the files that describe a process or a thread.
	processFile = regexp.MustCompile(`^/proc/(self|thread-self|\d+)(?:/task/\d+)?/(.+)$`)
	// processDir matches the directory of a process or a thread.
	processDir = regexp.MustCompile(`^/proc/\d+$|^/proc/(?:self|\d+)/task/\d+$`)
	// steadyFile matches the names of those that a seed repeats.
	steadyFile = regexp.MustCompile(`^(?:exe|auxv|cmdline|environ|comm|fd(?:/.*)?|task(?:/\d+)?|(?:cwd|root)(?:/.*)?)$`)
	// ownDescriptor matches the names of a process's descriptors.
	ownDescriptor = regexp.MustCompile(`^/(?:proc/(?:self|thread-self)|dev)/fd/(\d+)$`)
	// signalSet matches the lines of a status file that have a set of signals.
	signalSet = regexp.MustCompile(`(?m)^(?:SigPnd|ShdPnd|SigBlk|SigIgn|SigCgt):.*\n`)
	// anonymousInode matches what the link of a descriptor without a path refers to.
	anonymousInode = regexp.MustCompile(`^(socket|pipe):\[\d+\]$`)
)

// processFiles lists the generated files of a process, which programs also open by relative paths.
var processFiles = []string{"cgroup", "io", "limits", "mountinfo", "mounts", "stat", "statm", "status"}

var standardStreams = map[string]int{"/dev/stdin": 0, "/dev/stdout": 1, "/dev/stderr": 2}

// clockTick is the unit of processor time.
const clockTick = 10 * time.Millisecond

// listProcess adds a process to /proc. Without the link, it is only hidden.
func (m *Machine) listProcess(id int) {
	defer m.files.OwnChanges()()
	_ = os.Symlink(fmt.Sprint(rootfs.RealProc, "/", tracee.ProcID(id)), fmt.Sprint(m.root, "/proc/", id))
}

func (m *Machine) unlistProcess(id int) {
	defer m.files.OwnChanges()()
	_ = os.Remove(fmt.Sprint(m.root, "/proc/", id))
}

// openSpecial opens the files that must not be the real ones.
func (t *thread) openSpecial(o opening, name string) (result int64, special bool) {
	if !path.IsAbs(name) && slices.Contains(processFiles, path.Base(name)) {
		name = path.Clean(t.absolute(o.dir, name))
	}
	if rest, ok := strings.CutPrefix(name, rootfs.RealProc); ok {
		name = "/proc" + rest
	} else if name == "/etc/mtab" {
		name = "/proc/mounts"
	}
	if result, special := t.openTerminal(o, name); special {
		return result, true
	}
	fd, isDescriptor := standardStreams[name]
	if m := ownDescriptor.FindStringSubmatch(name); m != nil {
		fd, _ = strconv.Atoi(m[1]) // no descriptor has the number that an overflow gives
		isDescriptor = true
	}
	switch {
	case name == "/dev/urandom" || name == "/dev/random":
		return t.attach(t.execute(), &randomDevice{machine: t.machine}, o.flags), true
	case isDescriptor:
		return t.reopen(o, fd)
	case !strings.HasPrefix(name, "/proc/"):
		t.lookFor(name)
		return 0, false
	}
	content, special := t.machine.describe(name)
	if m := processFile.FindStringSubmatch(name); m != nil && !steadyFile.MatchString(m[2]) {
		content, special = t.describeProcess(m[1], m[2]), true
	}
	switch {
	case !special:
		t.lookFor(name)
		if real, ofThread := realName(name); ofThread {
			o.name = t.scratchName(real)
			return o.execute(t, 0), true
		}
		return 0, false
	case content == "":
		t.lack(&t.machine.lacks.Files, name)
		return failure(unix.ENOENT), true
	}
	return t.openGenerated(o, content), true
}

// reopen opens one of the thread's descriptors by its name.
func (t *thread) reopen(o opening, fd int) (result int64, special bool) {
	if f := t.process.fds[fd].file; f != nil {
		if again, ok := f.object.(interface{ reopen() }); ok {
			again.reopen()
			return t.attach(t.placeholder(o.flags), f.object, o.flags), true
		}
	}
	if name, ok := t.machine.readLink(t.Proc(fmt.Sprint("fd/", fd))); ok && o.flags&unix.O_PATH == 0 {
		if p, ok := t.machine.onDisk(name); ok && t.exists(p) {
			return t.openOnDisk(o, p), true
		}
	}
	return pass, true
}

// openGenerated opens a file that has some content.
func (t *thread) openGenerated(o opening, content string) int64 {
	defer t.machine.files.OwnChanges()()
	real := t.machine.root + rootfs.GeneratedFile
	fd, err := unix.Open(real, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL|unix.O_CLOEXEC, 0o444)
	if err == nil {
		defer os.Remove(real)
		_, err = unix.Write(fd, []byte(content))
		err = errors.Join(err, unix.Close(fd))
	}
	if err != nil {
		t.world.Fail(fmt.Errorf("generate a file of /proc for %s: %w", t, err))
	}
	o.name = t.scratchName(rootfs.GeneratedFile)
	return o.execute(t, 0)
}

// scratchName stores a short path in the thread's memory, and returns its address.
func (t *thread) scratchName(name string) uint64 {
	t.Store(tracee.Scratch, []byte(name+"\x00"))
	return tracee.Scratch
}

// realName reports whether a path leads through the directory of a thread, and returns the path
// with which a program reaches that file.
func realName(name string) (_ string, ofThread bool) {
	const longest = 256
	dir, rest, ok := strings.Cut(name, "/task/")
	if !ok || !strings.HasPrefix(name, "/proc/") || len(name) > longest {
		return name, false
	}
	return dir + tracee.OuterPath("/task/"+rest), true
}

// shownName returns a path in [rootfs.RealProc] as programs see it, and any other unchanged.
func shownName(name string) string {
	if rest, ok := strings.CutPrefix(name, rootfs.RealProc+"/"); ok {
		return tracee.InnerPath("/proc/" + rest)
	}
	return name
}

// redirectProcess makes a call of the stat family describe the real directory of a process or a
// thread, if it names one.
func (t *thread) redirectProcess() {
	c, ok := pathCalls[t.nr]
	if !ok {
		return
	}
	name := t.LoadString(t.args[c.places[0]])
	if real, ofThread := realName(name); processDir.MatchString(name) {
		t.args[c.places[0]] = t.scratchName(real + "/")
	} else if ofThread {
		t.args[c.places[0]] = t.scratchName(real)
	}
}

// describe returns the content of a generated file that is about the whole machine.
func (m *Machine) describe(name string) (content string, generated bool) {
	up, wall := m.clocks()
	switch name {
	case "/proc/uptime":
		return fmt.Sprintf("%.2f %.2[1]f\n", up.Seconds()), true
	case "/proc/stat":
		times := fmt.Sprintf("0 0 0 %d 0 0 0 0 0 0\n", up/clockTick)
		return fmt.Sprintf("cpu  %scpu0 %[1]sintr 0\nctxt 0\nbtime %d\nprocesses 1\nprocs_running 1\nprocs_blocked 0\n", times, (wall-up)/time.Second), true
	case "/proc/mounts":
		return m.describeMounts(false), true
	case "/proc/sys/kernel/random/boot_id":
		sum := sha256.Sum256(fmt.Append(nil, m.Name, "/", m.outages))
		return uuid(sum[:]), true
	case "/proc/sys/kernel/random/uuid":
		return uuid(m.randomBytes(16)), true
	case "/proc/net/tcp":
		return m.describeSockets(unix.AF_INET, unix.SOCK_STREAM), true
	case "/proc/net/tcp6":
		return m.describeSockets(unix.AF_INET6, unix.SOCK_STREAM), true
	case "/proc/net/udp":
		return m.describeSockets(unix.AF_INET, unix.SOCK_DGRAM), true
	case "/proc/net/udp6":
		return m.describeSockets(unix.AF_INET6, unix.SOCK_DGRAM), true
	}
	return "", false
}

// uuid returns a line with a UUID of version 4, which it makes of 16 random bytes.
func uuid(b []byte) string {
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x\n", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
}

// describeSockets lists the open sockets of a kind that have a port; see proc_net(5).
func (m *Machine) describeSockets(family, kind int) string {
	var seen []*socket
	text := "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
	for _, p := range m.processes {
		for _, fd := range p.descriptors() {
			s, ok := p.fds[fd].object.(*socket)
			if !ok || s.family != family || s.kind != kind || s.lite || s.local.Port() == 0 || slices.Contains(seen, s) {
				continue
			}
			text += fmt.Sprintf("%4d: %s %s %02X %08X:%08X 00:00000000 00000000 %5d        0 %d 1 0000000000000000 100 0 0 10 0\n",
				len(seen), hexAddress(family, s.local.AddrPort), hexAddress(family, s.remote.AddrPort), s.state(),
				s.queued(), s.size+len(s.backlog), s.owner.Uid, m.inodeAt(p.threads[0].Proc(fmt.Sprint("fd/", fd))))
			seen = append(seen, s)
		}
	}
	return text
}

func hexAddress(family int, at netip.AddrPort) (text string) {
	all := at.Addr().As16()
	ip := all[:]
	if family == unix.AF_INET {
		ip = ip[12:]
	}
	for word := range slices.Chunk(ip, 4) {
		text += fmt.Sprintf("%08X", binary.LittleEndian.Uint32(word))
	}
	return fmt.Sprintf("%s:%04X", text, at.Port())
}

// inodeAt returns the inode number that programs see for a real path.
func (m *Machine) inodeAt(real string) uint64 {
	var st unix.Stat_t
	_ = inode.Stat(real, &st) // the callers know that it exists
	return m.inode(fileID{st.Dev, st.Ino})
}

// describeProcess returns the content of a file in the directory of a process, or "" if there is no
// such file. Every process has 256 MiB of memory, of which 64 MiB are resident.
func (t *thread) describeProcess(dir, name string) string {
	const size, resident, page = 256 << 20, 64 << 20, 4096
	if id, err := strconv.Atoi(dir); err == nil {
		at := slices.IndexFunc(t.machine.processes, func(p *Process) bool { return p.id == id })
		if at < 0 {
			return ""
		}
		t = t.machine.processes[at].threads[0]
	}
	p, state, parent := t.process, "S (sleeping)", t.process.parentID()
	if p.stopped {
		state = "T (stopped)"
	} else if p == t.world.thread.process {
		state = "R (running)"
	}
	command, _ := os.ReadFile(tracee.Proc(p.id, "comm")) // the process exists
	switch name {
	case "cgroup":
		return "0::/\n"
	case "io":
		return "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\ncancelled_write_bytes: 0\n"
	case "limits":
		return p.limits.String()
	case "maps":
		return t.describeMappings()
	case "mounts", "mountinfo":
		return t.machine.describeMounts(name == "mountinfo")
	case "oom_score", "oom_score_adj":
		return "0\n"
	case "statm":
		return fmt.Sprintf("%d %d 4096 1024 0 %[2]d 0\n", size/page, resident/page)
	case "stat":
		return fmt.Sprintf("%d (%s) %c %d %d %d 0 -1 0 0 0 0 0 %d 0 0 0 20 0 %d 0 %d %d %d%s\n",
			p.id, strings.TrimSpace(string(command)), state[0], parent, p.group, p.session, p.used/clockTick, len(p.threads),
			(uptime+p.started)/clockTick, size, resident/page, strings.Repeat(" 0", 28))
	case "status":
		return fmt.Sprintf("Name:\t%sUmask:\t%04o\nState:\t%s\nTgid:\t%d\nPid:\t%[4]d\nPPid:\t%d\nTracerPid:\t0\n", command, p.umask, state, p.id, parent) +
			fmt.Sprintf("Uid:\t%d\t%d\t%d\t%[2]d\n", p.realUID, p.uid, p.savedUID) + fmt.Sprintf("Gid:\t%d\t%d\t%d\t%[2]d\n", p.realGID, p.gid, p.savedGID) +
			fmt.Sprintf("Groups:\t%s \n", strings.Trim(fmt.Sprint(p.groups), "[]")) +
			fmt.Sprintf("VmSize:\t%8d kB\nVmRSS:\t%8d kB\nThreads:\t%d\n", size>>10, resident>>10, len(p.threads)) + t.describeSignals()
	}
	if strings.HasPrefix(name, "net/") { // all processes have the machine's network
		content, _ := t.machine.describe("/proc/" + name)
		return cmp.Or(content, t.machine.files.Read("/proc/"+name))
	}
	return ""
}

// describeMappings lists the memory of the thread's process. It joins all that some kernel might
// have joined, and leaves out the real kernel's own page.
func (t *thread) describeMappings() string {
	var all []tracee.Mapping
	for _, m := range t.Mappings() {
		if n := len(all); n > 0 {
			last := &all[n-1]
			if last.End == m.Start && last.Mode == m.Mode && last.Path == m.Path && (m.Inode == 0 || m.Offset == last.Offset+last.End-last.Start) {
				last.End = m.End
				continue
			}
		}
		if m.Path != "[vsyscall]" {
			all = append(all, m)
		}
	}
	var text strings.Builder
	for _, m := range all {
		name, inRoot := strings.CutPrefix(m.Path, t.machine.root)
		var device, inode uint64
		if inRoot {
			device, inode = t.machine.deviceOf("/"), t.machine.inodeAt(m.Path)
		}
		line := fmt.Sprintf("%08x-%08x %s %08x %02x:%02x %d ", m.Start, m.End, m.Mode, m.Offset, unix.Major(device), unix.Minor(device), inode)
		if name != "" {
			line = fmt.Sprintf("%-73s%s", line, name)
		}
		text.WriteString(line + "\n")
	}
	return text.String()
}

// describeSignals returns the lines of the real status file that list signals.
func (t *thread) describeSignals() string {
	status, _ := os.ReadFile(t.Proc("status")) // the thread exists
	return strings.Join(signalSet.FindAllString(string(status), -1), "")
}

// readlink hides the real inode numbers of sockets and pipes, and the real /proc.
func (t *thread) readlink() int64 {
	a := t.asAt(t.nr == unix.SYS_READLINKAT, 0)
	name, target := t.LoadString(a[1]), ""
	number, err := strconv.Atoi(path.Base(name))
	if err != nil && name != "/proc/self" && name != "/proc/thread-self" || int32(a[3]) <= 0 {
		return pass
	}
	name = strings.TrimPrefix(path.Clean(t.absolute(int(int32(a[0])), name)), path.Dir(rootfs.RealProc))
	var own object
	if m := ownDescriptor.FindStringSubmatch(name); m != nil {
		fd, _ := strconv.Atoi(m[1]) // as in openSpecial
		name, own = fmt.Sprint("/proc/", t.ID, "/fd/", m[1]), t.process.fds[fd].objectOrNil()
	}
	if slave, ok := own.(slaveSide); ok {
		target = slave.path()
	} else if name == "/proc/self" {
		target = strconv.Itoa(t.process.id)
	} else if name == "/proc/thread-self" {
		target = fmt.Sprint(t.process.id, "/task/", t.ID)
	} else if processDir.MatchString(name) && t.machine.thread(number) != nil {
		return failure(unix.EINVAL)
	} else if name = tracee.OuterPath(name); processFile.MatchString(name) {
		real, _ := os.Readlink(name) // the kernel reports any error
		if m := anonymousInode.FindStringSubmatch(real); m != nil {
			target = fmt.Sprintf("%s:[%d]", m[1], t.machine.inodeAt(name))
		} else if strings.HasPrefix(real, t.machine.root+rootfs.RealProc) {
			target, _ = t.machine.readLink(name)
		}
	}
	if target == "" {
		return pass
	}
	return int64(t.Scatter([]byte(target), tracee.Span{Addr: a[2], Len: min(a[3], uint64(len(target)))}))
}
