//go:build linux && amd64

package native

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/need"
)

var runSuites = flag.Bool("suites", false, "run other projects' tests on Linux and in the simulation")

// suites are tests that other people wrote for the calls that stores use.
var suites = strings.Fields(`
	go/net go/os go/os/exec go/os/signal go/sync go/syscall go/time
	python/test_socket python/test_select python/test_selectors python/test_poll python/test_epoll
	python/test_os python/test_fileio python/test_fcntl python/test_mmap
	python/test_threading python/test_subprocess python/test_asyncio
	fio/libaio fio/io_uring stress-ng/verify c/libaio c/liburing`)

// suiteJob is the input of testdata/suites/driver.py.
type suiteJob struct {
	Suite, Root, GoRoot, Temp string
	Tests                     []string
}

// suiteResult is a line of the driver's output. It has no Result when a test begins.
type suiteResult struct{ Test, Result, Output string }

// Every test that passes on Linux passes on a simulated node, unless differences.txt has its cause.
func TestSuites(t *testing.T) {
	need.Asked(t, *runSuites, "make suites")
	need.Program(t, python)
	root := must(os.MkdirTemp("", "rift-suites-"))
	t.Cleanup(func() { os.RemoveAll(root) })
	shell(t, root, `chmod 755 . && cp "$0" .`, must(filepath.Abs("testdata/suites/driver.py")))
	goRoot, unpackPython := shell(t, root, "go env GOROOT"), sync.OnceFunc(func() { shell(t, root, pythonSuite, python) })
	unpackTools := sync.OnceFunc(func() { shell(t, root, toolSuites) })
	var mu sync.Mutex
	var onLinux, passed int
	t.Cleanup(func() { fmt.Printf("%d of the %d tests that pass on Linux pass in the simulation\n", passed, onLinux) })
	for _, suite := range suites {
		t.Run(suite, func(t *testing.T) {
			t.Parallel()
			switch kind, name, _ := strings.Cut(suite, "/"); kind {
			case "go":
				shell(t, root, `CGO_ENABLED=0 go test -c -trimpath -vet=off -o "$1.test" "$0"`, name, strings.ReplaceAll(name, "/", "-"))
			case "python":
				unpackPython()
			case "c":
				need.Program(t, "cc")
				shell(t, root, sourceSuite, name)
			default:
				unpackTools()
			}
			j := suiteJob{Suite: suite, Root: root, GoRoot: goRoot}
			if j.Tests = j.passOnLinux(t); len(j.Tests) == 0 {
				t.Fatal("no test passes on Linux")
			}
			different := slices.DeleteFunc(j.simulate(t), func(r suiteResult) bool { return r.Result == "passed" })
			explain(t, suite, different)
			mu.Lock()
			defer mu.Unlock()
			onLinux, passed = onLinux+len(j.Tests), passed+len(j.Tests)-len(different)
			fmt.Printf("%-24s %4d of %4d\n", suite, len(j.Tests)-len(different), len(j.Tests))
		})
	}
}

// pythonSuite unpacks Debian's package with the tests of the Python in $0, without installing it.
const pythonSuite = `set -e
version=$($0 -c 'import sys; print("%d.%d" % sys.version_info[:2])')
apt-get -qq -o APT::Sandbox::User=root download libpython$version-testsuite
dpkg-deb -x libpython*.deb package
mkdir python
cp -rL /usr/lib/python$version/test python/
cp -r package/usr/lib/python$version/test python/
find package -name '*.so' -exec cp {} python/ ';'
$0 -m compileall -q python/test/support python/test/test_asyncio`

// toolSuites unpacks fio and stress-ng, with the libraries that this machine lacks.
const toolSuites = `set -e
mkdir -p tools/packages && cd tools/packages
missing=$(apt-get -s --no-install-recommends install fio stress-ng | awk '/^Inst/ { print $2 }')
apt-get -qq -o APT::Sandbox::User=root download fio stress-ng $missing
for package in *.deb; do dpkg-deb -x $package ..; done`

// sourceSuite builds the tests in Debian's source of the library in $0. It leaves out those that
// were written to crash a kernel.
const sourceSuite = `set -e
mkdir -p $0/lists/partial $0/tests && cd $0
site=$(apt-get indextargets --format '$(REPO_URI) $(CODENAME)' 'Created-By: Packages' 'Origin: Debian' 'Label: Debian' | head -1)
echo "deb-src $site main" >sources.list
apt="apt-get -qq -o APT::Sandbox::User=root -o Dir::Etc::sourcelist=$PWD/sources.list -o Dir::Etc::sourceparts=-
	-o Dir::State::lists=$PWD/lists -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache="
$apt update && $apt source --download-only $0
tar -x --strip-components=1 -f $0_*.orig.tar.gz
[ ! -x configure ] || ./configure
make -C src
if [ $0 = libaio ]; then
	for test in harness/cases/*.t; do
		cc -w -Isrc -DTEST_NAME="\"${test#harness/}\"" -o tests/$(basename $test .t) harness/main.c src/libaio.a -lpthread
	done
else
	cc -w -c -D_GNU_SOURCE -Isrc/include test/helpers.c
	for test in $(grep -l 'main(' test/*.c | xargs grep -L -i syzkaller | grep -v -E '/[0-9a-f]{12}\.c|_cve'); do
		cc -w -D_GNU_SOURCE -Isrc/include -include config-host.h -o tests/$(basename $test .c) $test helpers.o src/liburing.a -lpthread
	done
fi`

func shell(t *testing.T, dir, script string, args ...string) string {
	cmd := exec.CommandContext(t.Context(), "sh", append([]string{"-c", script}, args...)...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// command returns the command that runs the job.
func (j suiteJob) command() []string {
	f := must(os.CreateTemp(j.Root, "job"))
	defer f.Close()
	must(0, json.NewEncoder(f).Encode(j))
	must(0, f.Chmod(0o644))
	return []string{python, "-B", filepath.Join(j.Root, "driver.py"), f.Name()}
}

func parseResults(output []byte) (results []suiteResult) {
	for line := range bytes.Lines(output) {
		var r suiteResult
		if json.Unmarshal(line, &r) != nil || r.Test == "" {
			continue
		}
		if r.Result != "" {
			results = results[:len(results)-1]
		}
		results = append(results, r)
	}
	return results
}

// passOnLinux runs all tests without privileges and without a network, and returns those that pass.
func (j suiteJob) passOnLinux(t *testing.T) (passed []string) {
	const nobody = 65534
	uid, gid := os.Geteuid(), os.Getegid()
	if j.Temp = must(os.MkdirTemp(j.Root, "")); uid == 0 {
		uid, gid = nobody, nobody
		must(0, os.Chown(j.Temp, uid, gid))
	}
	cmd := onLinux(t, j.command()...)
	a := cmd.SysProcAttr
	a.UidMappings = []syscall.SysProcIDMap{{ContainerID: nobody, HostID: uid, Size: 1}}
	a.GidMappings = []syscall.SysProcIDMap{{ContainerID: nobody, HostID: gid, Size: 1}}
	a.Credential, a.AmbientCaps = &syscall.Credential{Uid: nobody, Gid: nobody, NoSetGroups: true}, []uintptr{unix.CAP_NET_ADMIN}
	output, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("on Linux: %v\n%s", err, output[max(0, len(output)-4000):])
	}
	for _, r := range parseResults(output) {
		if r.Result == "passed" {
			passed = append(passed, r.Test)
		}
	}
	return passed
}

// simulate runs the job's tests on a node. If one ends the simulation, the rest get a new one.
func (j suiteJob) simulate(t *testing.T) (all []suiteResult) {
	for j.Temp = programData; len(j.Tests) > 0; {
		run := scenario(t, "program", j.command()...)
		run.Binds = append(run.Binds, Bind{From: j.Root, To: j.Root})
		_, err := Run(t.Context(), run, nil, io.Discard)
		log, _ := os.ReadFile(filepath.Join(run.Dir, history.NodesDir, "n1.log")) // see below
		results := parseResults(log)
		if len(results) == 0 {
			t.Fatalf("no test has begun in the simulation: %v\n%s", err, log)
		}
		if last := &results[len(results)-1]; last.Result == "" {
			last.Result, last.Output = "caused an error", fmt.Sprint(err)
		}
		all, j.Tests = append(all, results...), j.Tests[len(results):]
	}
	return all
}

// programScenario runs a command as the program of a node, until it exits.
func programScenario(ctx context.Context, command []string) {
	must(createNode.Call(ctx, world, "n1"))
	must(relaunchNode.call(ctx, "n1", host.Launch{Program: command[0], Args: command[1:], User: "nobody"}))
	for must(startNode.call(ctx, "n1", none{})); nodeRuns.get("n1", none{}); {
		time.Sleep(time.Second) // of virtual time
	}
}

// explain reports the differences that differences.txt does not have, and its lines that are stale.
func explain(t *testing.T, suite string, different []suiteResult) {
	different = slices.Clone(different)
	for line := range strings.Lines(string(must(os.ReadFile("testdata/suites/differences.txt")))) {
		fields := strings.Fields(line)
		if len(fields) < 3 || fields[0] != suite {
			continue
		}
		pattern, before := regexp.MustCompile("^(?:"+fields[1]+")$"), len(different)
		if different = slices.DeleteFunc(different, func(r suiteResult) bool { return pattern.MatchString(r.Test) }); len(different) == before {
			fmt.Printf("%s: no test that matches %s differs here\n", suite, fields[1])
		}
	}
	for _, r := range different {
		t.Errorf("%s %s in the simulation:\n%s", r.Test, r.Result, r.Output)
	}
}
