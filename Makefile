# Rift: `make` lists the targets.

SHELL        := /bin/bash
GO           ?= go
BIN          := bin
RIFT         := $(BIN)/rift
SCORE        := cmd/internal/dev/score
SYSTEMS      := etcd-server redis-server
SYSTEMS_TIME ?= 60s
CHAOS_TIME   ?= 30s
CHAOS_SEED   ?=
CHAOS_NEMESIS?= kill,partition,pause,clock
SOAK_TIME    ?= 8h
BUG_SEEDS    ?= 3
KILLS        ?= 100
KILLS_SEED   ?= 1
MACHINES     ?=
ENGINES      ?= trixie forky podman
RIFT_KUBE_BIN?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/rift/kubernetes
KUBE_TESTS   ?=
SUITES       ?=
EARLIER      ?=
QUICK        ?=
FAULT_TRIALS ?= 20
BUG_TIME     ?= 45s
FUZZ_TIME    ?= 20s
BENCH_TIME   ?= 3x
CORES        ?= $(shell getconf _NPROCESSORS_ONLN)
TEST_FLAGS   ?=
TEST_JOBS    ?= $(shell expr $(CORES) + 4)
PREFIX       ?= /usr/local
PLATFORMS    ?= linux/amd64 linux/arm64 darwin/arm64

# Every target compiles with the same flags, so each package is compiled once. The compiler and the linker are faster without debug
# information and with fewer garbage collections. For a debugger, use a plain `go build`.
export CGO_ENABLED := 0
export GOFLAGS := $(GOFLAGS) -trimpath -gcflags=all=-dwarf=false '-toolexec=env GOGC=400'

# The simulation patches the Go runtime and wazero. If a patch no longer applies, the build falls back to the originals with a warning,
# unless PATCHES is "required". CI and `make package` require them.
PATCHES      ?= $(if $(CI),required,optional)
without_patch = if [ $(PATCHES) = required ]; then echo "make: a patch no longer applies; update harness/sim/$(1)" >&2; exit 1; fi; \
	  echo "make: warning: $(2)" >&2

# What `rift version` prints. VERSION is the number of a release.
COMMIT       = $(shell git log -1 --format='%H %cI' 2>/dev/null)
COMMIT_TIME  = $(or $(shell git log -1 --format=%ct 2>/dev/null),0)
LDFLAGS      = $(STRIP) -X 'rift/internal/base/build.stamp=$(COMMIT)' $(if $(VERSION),-X main.version=$(VERSION))
PACKAGE_VERSION = $(or $(VERSION),0.0.$(shell date -u -d @$(COMMIT_TIME) +%Y%m%d 2>/dev/null || date -u -r $(COMMIT_TIME) +%Y%m%d))

.DEFAULT_GOAL := help
.PHONY: help rift build wasm programs install package systems stores score restores test test-all race suites ids fuzz lint chaos soak coverage mutants bugs etcd redis bench bench-report etcdbench manykeys proto kills machines engines kubernetes kubernetes-test doctor faults docs manual clean

help: ## list the targets
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | awk -F ':.*## ' '{printf "  make %-16s %s\n", $$1, $$2}'

rift: ## build only bin/rift, which tests your own store on real nodes and in the simulation
	@$(MAKE) --no-print-directory programs PROGRAMS=./cmd/rift

build: wasm ## build rift, node (also for the simulation) and clusterctl into bin/
	@$(MAKE) --no-print-directory programs PATCHES=$(PATCHES)

# The reference node for the simulation, and an overlay that embeds it in rift.
wasm:
	@mkdir -p $(BIN)/overlay; args="-o $(BIN)/node.wasm ./cmd/node"; \
	  (set -x; $(GO) run ./harness/sim/engine -schedule $(BIN)/overlay $$args) || { \
	  GOOS=wasip1 GOARCH=wasm $(GO) build -buildvcs=false $$args || exit 1; \
	  $(call without_patch,internal/scheduler,node.wasm is built without seeded scheduling; its goroutines run in FIFO order); }
	@gzip -dc $(BIN)/overlay/node.wasm.gz 2>/dev/null | cmp -s - $(BIN)/node.wasm || gzip -nc $(BIN)/node.wasm >$(BIN)/overlay/node.wasm.gz
	@echo '{"Replace": {"$(CURDIR)/cmd/internal/program/wasmnode/node.wasm.gz": "$(abspath $(BIN))/overlay/node.wasm.gz"}}' >$(BIN)/overlay/rift.json

# Builds PROGRAMS for a PLATFORM such as linux/arm64, with the simulated node if `wasm` has prepared it. In a fresh clone, the standard
# library compiles while the modules download.
programs: PROGRAMS ?= ./cmd/rift ./cmd/node ./cmd/clusterctl
programs: OUT ?= $(BIN)
programs:
	@[ -e $(RIFT) ] || { $(GO) build net/http html/template database/sql & $(GO) list -deps ./cmd/rift >/dev/null; wait; }
	@modfile=$$($(GO) run ./harness/sim/engine $(BIN)/engine) && flag=-modfile=$$modfile || { rm -f $(BIN)/engine/go.mod; \
	  $(call without_patch,engine,rift is built with the original wazero; its simulation is less than half as fast); }; \
	  [ ! -f $(BIN)/overlay/rift.json ] || flag="$$flag -overlay=$(BIN)/overlay/rift.json"; \
	  set -x; GOOS=$(word 1,$(subst /, ,$(PLATFORM))) GOARCH=$(word 2,$(subst /, ,$(PLATFORM))) \
	  $(GO) build $$flag -ldflags "-w $(LDFLAGS)" -o $(OUT)/ $(PROGRAMS)

# If Go is not in the PATH, as under sudo, this installs the existing build.
install: ## install rift and clusterctl with man pages and completion under PREFIX (/usr/local)
	@if command -v $(GO) >/dev/null || [ ! -x $(RIFT) ]; then $(MAKE) --no-print-directory build stores; fi
	@cmd/internal/dev/install/tree $(BIN) $(BIN) "$(DESTDIR)$(PREFIX)" && echo "installed under $(DESTDIR)$(PREFIX)"

package: override PATCHES := required
package: build ## build packages for PLATFORMS in bin/packages: a .tar.gz, and a .deb for Linux
	@for platform in $(PLATFORMS); do \
	  os=$${platform%/*} arch=$${platform#*/} programs=$(BIN)/packages/$$platform; \
	  $(MAKE) --no-print-directory programs PLATFORM=$$platform OUT=$$programs PROGRAMS="./cmd/rift ./cmd/clusterctl" \
	    PATCHES=required VERSION=$(PACKAGE_VERSION) STRIP=-s && \
	  { [ $$os != linux ] || $(MAKE) --no-print-directory stores PLATFORM=$$platform OUT=$$programs/systems; } && \
	  cmd/internal/dev/install/tarball $(BIN) $$programs $(BIN)/packages/rift-$(PACKAGE_VERSION)-$$os-$$arch.tar.gz $(COMMIT_TIME) && \
	  { [ $$os != linux ] || cmd/internal/dev/install/deb $(BIN) $$programs $(BIN)/packages/rift_$(PACKAGE_VERSION)_$$arch.deb \
	    $(PACKAGE_VERSION) $$arch $(COMMIT_TIME); } || exit 1; done

systems: $(SYSTEMS:%-server=$(BIN)/systems/%) ## unpack Debian's etcd and redis into bin/systems/, without installing them

# Unpacks a server's package and its missing dependencies. Nothing is installed, so no service starts.
# If the package lists are missing or stale, it updates them, which needs root.
$(BIN)/systems/%: PACKAGES = $*-server
$(BIN)/systems/etcd: PACKAGES = etcd-server etcd-client
$(BIN)/systems/rocksdb: PACKAGES = librocksdb-dev libcpp-httplib-dev nlohmann-json3-dev
$(BIN)/systems/tarantool: PACKAGES = tarantool
$(BIN)/systems/%:
	@command -v apt-get dpkg-deb >/dev/null || { \
	  echo "make: $* is taken from Debian's package $(firstword $(PACKAGES)), and this machine has no apt-get; install $* in another way, or name its program with --bin" >&2; exit 1; }
	@rm -rf $@.part && mkdir -p $@.part/deb
	@get() { packages=$$(apt-get -s -qq --no-install-recommends install $(PACKAGES) | awk '/^Inst/ { print $$2 }') && \
	  apt-get -qq -o APT::Sandbox::User=root download $(PACKAGES) $$packages; }; \
	  cd $@.part/deb && { get 2>/dev/null || { apt-get -qq update && get; }; } || { \
	  echo "make: Debian's package $(firstword $(PACKAGES)) is not available; install $* in another way, or name its program with --bin" >&2; exit 1; }
	@for deb in $@.part/deb/*.deb; do dpkg-deb -x $$deb $@.part || exit 1; done
	@rm -r $@.part/deb && mv $@.part $@ && echo $@

# These have a module of their own, so that rift does not depend on their libraries.
stores: OUT ?= $(BIN)/systems
stores: ## build the servers of the ready systems that are Go libraries, such as bbolt, into bin/systems/
	GOOS=$(word 1,$(subst /, ,$(PLATFORM))) GOARCH=$(word 2,$(subst /, ,$(PLATFORM))) \
	  $(GO) build -C internal/stores -ldflags '-s -w' -o $(abspath $(OUT))/ $(or $(STORES:%=./rift-%),./...)

# A release of etcd from 3.5 on, such as bin/etcd-3.5.2, from its Go modules.
$(BIN)/etcd-%: harness/system/testdata/etcd.go.txt
	@rm -rf $@.part && mkdir -p $@.part && cp $< $@.part/main.go
	cd $@.part && $(GO) mod init etcd && $(GO) get go.etcd.io/etcd/server/v3@v$* && $(GO) mod tidy && $(GO) build -o ../etcd-$* .
	@rm -r $@.part

# The server of a ready Go library with another release of that library, such as bin/bbolt-1.3.2.
LIBRARIES := badger=github.com/dgraph-io/badger/v4 bbolt=go.etcd.io/bbolt nats=github.com/nats-io/nats-server/v2 \
  pebble=github.com/cockroachdb/pebble/v2
define library_release
$$(BIN)/$(word 1,$(1))-%:
	@mkdir -p $$@.part && cp internal/stores/go.mod internal/stores/go.sum $$@.part
	$$(GO) get -C internal/stores -modfile=$$(abspath $$@).part/go.mod $(word 2,$(1))@v$$*
	$$(GO) build -C internal/stores -modfile=$$(abspath $$@).part/go.mod -mod=mod -ldflags '-s -w' -o $$(abspath $$@) ./rift-$(word 1,$(1))
	@rm -r $$@.part
endef
$(foreach library,$(LIBRARIES),$(eval $(call library_release,$(subst =, ,$(library)))))

# Packages whose tests take longest. They start first, so that none is left to run alone at the end.
SLOW_TESTS := ./cmd/riftcmd ./cmd/internal/dev/... ./harness ./harness/sim ./node ./nemesis/... ./reports/... ./cmd/... ./node/... ./internal/gitsync

# Packages that `test` does not even link: all their tests are long, or they are tools for measuring Rift itself.
LONG_ONLY := ^rift/(harness/internal/(docker|ssh)|cmd/internal/dev/(coverage|kubelab|machines|mutants|score))$$

# Without the race detector, the tests use the simulation engine of `build`. They share its compiled packages and, once they know its
# version, its compiled node. With the race detector, each process would sleep for a second at its end unless told otherwise.
WAZERO := github.com/tetratelabs/wazero
test test-all: LINK = -X $(WAZERO)/internal/version.version=$$($(GO) list -m -f '{{.Version}}' $(WAZERO))
test test-all: ENGINE = $$([ ! -f $(BIN)/engine/go.mod ] || echo -modfile=$(BIN)/engine/go.mod)
test test-all: GO_TEST = $(GO) test -p $(TEST_JOBS) -parallel $$(($(CORES) + 2))
test test-all: export RIFT_SIM_QUICK := yes
test-all race: export RIFT_FULL := 1
test: LEAVE_OUT = | grep -Ev '$(LONG_ONLY)'
race: GO_TEST = CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(GO) test -race -p $(CORES)

test: ## run the quick tests of every area, after each change
test-all: ## run all tests at full length, including the slow kernel and Docker suites and the whole manual
race: ## like test-all, with the race detector

# `make lint` vets the tests, and linking is faster without symbols. Go test does not list skipped tests, so they are listed at the end.
test test-all race: build
	@$(MAKE) --no-print-directory -k systems || true
	@$(RIFT) sim --nodes 1 --time 1ms --store $(BIN)/warm >/dev/null; rm -rf $(BIN)/warm # compiles the simulated node once for all tests
	@skipped=$$(mktemp) && trap "rm -f $$skipped" EXIT && export RIFT_SKIPPED=$$skipped RIFT_TEST_BIN=$(abspath $(BIN)); \
	  packages=$$($(GO) list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' $(SLOW_TESTS) ./... $(LEAVE_OUT)) || exit 1; \
	  (cd harness/rifttest && PATH=$(abspath $(BIN)):$$PATH $(GO_TEST) -vet=off -ldflags=-s $(TEST_FLAGS) .) & rifttest=$$!; \
	  $(GO_TEST) $(ENGINE) -vet=off -ldflags "-s $(LINK)" -timeout 50m $(TEST_FLAGS) $$packages; exit=$$?; \
	  (cd internal/stores && $(GO_TEST) -vet=off -ldflags=-s $(TEST_FLAGS) ./server) || exit=1; wait $$rifttest || exit=1; \
	  [ "$$RIFT_FULL" = 1 ] || find */ -name '*_test.go' -not -path '*/testdata/*' -exec awk -v long='$(LONG_ONLY)' "$$COUNT_LONG" {} +; \
	  if [ -s $$skipped ]; then echo "NOT TESTED on this machine, $$(wc -l <$$skipped) tests:"; sort $$skipped; fi; exit $$exit

# Counts the tests that call need.Full, and those of the packages in LONG_ONLY. It reads the source, since Go's cache hides skips.
define COUNT_LONG
FNR == 1 { pkg = "rift/" FILENAME; sub("/[^/]*$$", "", pkg) }
/^func / { test = /^func Test/ && !/^func TestMain/ }
test && (pkg ~ long || /need\.Full\(/) { count++; test = 0 }
END { print "Left out " count " long tests, wholly or in part; `make test-all` runs them." }
endef
export COUNT_LONG

suites: ## run other projects' tests on Linux and in the simulation, and compare: harness/sim/internal/kernel/README.md
	cd harness/sim/native && $(GO) test -vet=off -timeout 2h -parallel $(CORES) -run 'TestSuites/$(SUITES)' -suites

ids: rift ## measure how well the IDs of findings tell ten bugs of one store apart: docs/reference/findings.md
	RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 -timeout 2h -v -run TestTenBugs ./cmd/riftcmd -ids

fuzz: ## fuzz every parser for FUZZ_TIME (20s)
	@set -e; for pkg in $$($(GO) list ./...); do \
	  for f in $$($(GO) test -list '^Fuzz' $$pkg | grep '^Fuzz' || true); do \
	    echo "$$pkg $$f"; $(GO) test -run '^$$' -fuzz "^$$f$$" -fuzztime $(FUZZ_TIME) $$pkg; done; done

lint: ## run vet, staticcheck, gofumpt and the comment width check, and build for macOS and arm64
	$(GO) vet ./...
	GOOS=darwin GOARCH=arm64 $(GO) build ./cmd/rift ./cmd/clusterctl ./cmd/node
	GOOS=linux GOARCH=arm64 $(GO) vet ./nemesis/vdso
	$(GO) tool staticcheck ./...
	staticcheck=$$($(GO) tool -n staticcheck) && for module in internal/stores harness/rifttest $(SCORE)/servers; do \
	  (cd $$module && $(GO) vet ./... && $$staticcheck ./...) || exit 1; done
	@unformatted=$$($(GO) tool gofumpt -l $$(git ls-files -co --exclude-standard '*.go')); \
	  if [ -n "$$unformatted" ]; then echo "not gofumpt'ed:"; echo "$$unformatted"; exit 1; fi
	$(GO) run ./cmd/internal/dev/style

# For a quick first verdict, a fresh clone builds only rift. Where real nodes probably cannot run, it needs the simulated node too.
chaos: ## test the reference node for CHAOS_TIME (30s) under kills, partitions, pauses and skewed clocks
	@if [ ! -e $(BIN)/node.wasm ] && { unshare --user --map-root-user --net true || docker version; } >/dev/null 2>&1; then \
	  $(MAKE) --no-print-directory rift; else $(MAKE) --no-print-directory build; fi
	$(RIFT) run --name chaos --workload register --nemesis $(CHAOS_NEMESIS) --time $(CHAOS_TIME) $(if $(CHAOS_SEED),--seed $(CHAOS_SEED))

soak: build ## run random tests for SOAK_TIME (8h), or resume a soak that was killed: docs/guides/soak.md
	$(RIFT) soak --resume --name soak-$$(date -d '12 hours ago' +%F 2>/dev/null || date -v-12H +%F) --time $(SOAK_TIME)

coverage: ## measure the share of the node's statements that a night's soak reaches: docs/node/testing.md
	$(GO) build -cover -covermode=atomic -coverpkg=./node/...,./cmd/internal/dev/coverage/rift \
	  -o $(BIN)/coverage/ ./cmd/internal/dev/coverage/rift
	$(GO) run ./cmd/internal/dev/coverage -dir $(BIN)/coverage $(COVERAGE_FLAGS)

mutants: build ## measure the share of small mistakes in the node that a search finds: docs/node/testing.md
	$(GO) run ./cmd/internal/dev/mutants -rift $(RIFT) -dir $(BIN)/mutants -jobs $(CORES) $(MUTANTS_FLAGS)

# Rift as of a commit, without the WebAssembly node.
$(BIN)/rift-%:
	@rm -rf $@.part && mkdir -p $@.part && git archive $* | tar -x -C $@.part
	cd $@.part && $(GO) build -buildvcs=false -o ../rift-$* ./cmd/rift
	@rm -r $@.part

# EARLIER is a commit to compare with. QUICK=1 takes at most about 30 CPU minutes for each build.
score: build $(EARLIER:%=$(BIN)/rift-%) ## measure how soon a soak finds real and planted bugs: docs/internals/score.md
	$(GO) run ./$(SCORE) -rift $(RIFT) $(EARLIER:%=-earlier $(BIN)/rift-%) -dir $(BIN)/score/results -jobs $(CORES) \
	  $(if $(QUICK),-seeds 1 -cpu 1m -controls 30s) $(SCORE_FLAGS)

restores: ## check that RESTORES (100) runs from snapshots equal those from boot, for each simulated run in RUNS
	$(GO) run ./cmd/internal/dev/restores -n $(or $(RESTORES),100) $(RUNS)

$(BIN)/score/planted-raft: $(wildcard $(SCORE)/planted/raft/*.[ch])
	@mkdir -p $(@D)
	$(CC) -O1 -g -o $@ $(SCORE)/planted/raft/*.c -lpthread

$(BIN)/score/planted-quorum: $(wildcard $(SCORE)/planted/quorum/*.go)
	$(GO) build -o $@ ./$(SCORE)/planted/quorum

# The program finds Debian's libraries where they were unpacked.
$(BIN)/score/rocksdb: USR = $(realpath $(BIN))/systems/rocksdb/usr
$(BIN)/score/rocksdb: LIBS = $(USR)/lib $(USR)/lib/$(shell $(CXX) -print-multiarch)
$(BIN)/score/rocksdb: $(SCORE)/servers/rocksdb/server.cc | $(BIN)/systems/rocksdb
	@mkdir -p $(@D)
	$(CXX) -std=c++17 -O1 -o $@ $< -I$(USR)/include $$(grep -o -- '-D[A-Z_]*' $(lastword $(LIBS))/pkgconfig/cpp-httplib.pc) \
	  -Wl,--disable-new-dtags $(foreach dir,$(LIBS),-L$(dir) -Xlinker -rpath=$(dir)) -lrocksdb -lcpp-httplib -lpthread

# One of the score's servers with a release of its library, such as bin/score/buntdb-1.2.0.
SERVERS := badger2=github.com/dgraph-io/badger/v2 buntdb=github.com/tidwall/buntdb nutsdb0=github.com/xujiajun/nutsdb \
  nutsdb1=github.com/nutsdb/nutsdb pogreb=github.com/akrylysov/pogreb raft=github.com/hashicorp/raft \
  raftwal=github.com/hashicorp/raft-wal rosedb=github.com/rosedblabs/rosedb/v2
$(BIN)/score/%: SERVER = $(firstword $(subst -, ,$*))
$(BIN)/score/%: RELEASE = $(patsubst $(SERVER)=%,%,$(filter $(SERVER)=%,$(SERVERS)))@v$(patsubst $(SERVER)-%,%,$*)
$(BIN)/score/%: MODFILE = -C $(SCORE)/servers -modfile=$(abspath $@).part/go.mod
$(BIN)/score/%:
	@mkdir -p $@.part && cp $(SCORE)/servers/go.mod $(SCORE)/servers/go.sum $@.part
	$(GO) get $(MODFILE) $(RELEASE)
	$(GO) build $(MODFILE) -mod=mod -buildvcs=false -ldflags '-s -w' -o $(abspath $@) ./$(SERVER)
	@rm -r $@.part

bugs: build ## show that every planted bug is found, and that the healthy node passes
	$(RIFT) bugs --trials $(BUG_SEEDS) --run-time $(BUG_TIME)
	$(RIFT) bugs --system sharded --trials $(BUG_SEEDS) --run-time $(BUG_TIME)

etcd: build systems ## show that etcd keeps acknowledged writes through kills and power failures
	$(RIFT) run --name etcd --system etcd --nodes 3 --workload durability --nemesis kill,power --time $(SYSTEMS_TIME) --seed 1

# The exit code of a violation is 1.
redis: build systems ## show that redis loses acknowledged writes in power failures, unless it syncs each one
	$(RIFT) run --name redis --system redis --nodes 1 --workload set --rate 1000 --plan docs/examples/power.plan --time $(SYSTEMS_TIME) --seed 1; [ $$? -eq 1 ]
	$(RIFT) run --name redis-always --system redis --nodes 1 --workload set --rate 1000 --plan docs/examples/power.plan --time $(SYSTEMS_TIME) --seed 1 --set appendfsync=always

bench: build ## measure the checkers, also against porcupine, the driver, and the reference node
	@set -o pipefail; { $(GO) test -run '^$$' -bench . -benchmem -benchtime $(BENCH_TIME) ./checker/... ./harness/history/... && \
	  $(GO) test -run '^$$' -bench . -benchmem $$($(GO) list ./harness/... | grep -v /history); } 2>&1 | awk "$$BENCH_TABLE"
	$(RIFT) bench

bench-report: ## measure the report of 10,000, 100,000 and 1,000,000 operations in a browser: size, first paint, a zoom's frames
	RIFT_FIGURES=1 $(GO) test -count=1 -v -run Figures ./reports

etcdbench: build ## compare the reference node with etcd, side by side on this machine (7 minutes); etcd is built for it alone
	cd node/testdata/etcdbench && $(GO) build -o $(abspath $(BIN))/etcdbench .
	$(BIN)/etcdbench -node $(BIN)/node -write docs/node/versus-etcd.md

manykeys: ## write 20 million keys to a node with -storage lsm and 1 GiB of memory; snapshot, back up and restart it
	$(GO) test ./cmd/nodecmd -run '^$$' -bench ManyKeys -benchtime 1x -timeout 0 $(KEYS_FLAGS)

proto: ## regenerate the code of the node's gRPC API (needs protoc: apt install protobuf-compiler)
	@mkdir -p $(BIN)/proto && for plugin in google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12 google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2; do \
	  GOBIN=$(abspath $(BIN))/proto $(GO) install $$plugin || exit 1; done
	cd node/rpc && PATH=$(abspath $(BIN))/proto:$$PATH protoc --go_out=. --go-grpc_out=. --go_opt=paths=source_relative --go-grpc_opt=paths=source_relative rift.proto
	$(GO) tool gofumpt -w node/rpc/*.go

kills: build ## kill rift KILLS times at random moments (100), and show that the sweep leaves the machine as it was
	RIFT_FULL=1 RIFT_KILLS=$(KILLS) RIFT_KILLS_SEED=$(KILLS_SEED) RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 -timeout 60m -v -run 'TestAKilledRun' ./cmd/riftcmd

# Some machines are namespaces of this one, each with its own container engine. The others are emulated, and kept in the user's cache.
machines: build ## try Rift on typical setups and on emulated machines (MACHINES, default all), and print a table
	@$(MAKE) --no-print-directory -k systems || true
	$(if $(filter arm64%,$(or $(MACHINES),arm64)),@$(MAKE) --no-print-directory programs PLATFORM=linux/arm64 OUT=$(BIN)/linux/arm64 PROGRAMS=./cmd/rift)
	$(GO) build -o $(BIN)/machines ./cmd/internal/dev/machines
	$(BIN)/machines $(MACHINES)

engines: $(ENGINES:%=$(BIN)/engines/%) ## unpack the container engines of later Debian releases, for `make machines`

$(BIN)/engines/podman:
	@cmd/internal/dev/machines/unpack $$(. /etc/os-release && echo $$VERSION_CODENAME) $@ podman crun iptables mount

$(BIN)/engines/%:
	@cmd/internal/dev/machines/unpack $* $@ docker.io iptables mount

kubernetes: ## build Kubernetes and Helm into RIFT_KUBE_BIN, once; kubernetes-test uses them: docs/guides/kubernetes.md
	cmd/internal/dev/kubelab/build $(RIFT_KUBE_BIN)

kubernetes-test: build kubernetes ## start a cluster of three machines, test --cluster kubernetes on it, and remove it
	@set -e; dir=$$(mktemp -d -p /var/tmp); export RIFT_KUBE_BIN=$(RIFT_KUBE_BIN) RIFT_KUBE_DIR=$$dir/cluster; \
	  trap "cmd/internal/dev/kubelab/cluster down; rm -r $$dir" EXIT; set -x; \
	  cmd/internal/dev/kubelab/cluster up; $(RIFT) image $$dir/rift.tar; cmd/internal/dev/kubelab/cluster import $$dir/rift.tar; \
	  RIFT_KUBE_TEST=1 RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 -timeout 60m -v -run '$(KUBE_TESTS)' ./cmd/internal/dev/kubelab

doctor: build ## try every fault on this machine, and report what is missing
	$(RIFT) doctor

faults: build ## measure how long faults take to inject and heal, FAULT_TRIALS times each (20), for docs/internals/benchmarks.md
	$(RIFT) bench --cluster local --faults $(FAULT_TRIALS) --write docs/measured/faults.json
	$(RIFT) docs docs

# One line per benchmark: its name, time and memory, and its own metrics, such as times-faster than porcupine.
define BENCH_TABLE
function time(ns) { return ns < 1e6 ? sprintf("%.1f us", ns/1e3) : ns < 1e9 ? sprintf("%.1f ms", ns/1e6) : sprintf("%.2f s", ns/1e9) }
/^pkg:/ { pkg = "\n" $$2 "\n" }
/^Benchmark/ {
	sub(/^Benchmark/, "", $$1); sub(/-[0-9]+$$/, "", $$1); took = bytes = more = ""
	for (i = 3; i < NF; i += 2) {
		if ($$(i+1) == "ns/op") took = time($$i)
		else if ($$(i+1) == "B/op") bytes = sprintf("%.1f MB", $$i/1e6)
		else if ($$(i+1) != "allocs/op") more = more "  " $$i " " $$(i+1)
	}
	printf "%s  %-52s %10s %10s %s\n", pkg, $$1, took, bytes, more; pkg = ""; fflush()
}
/no answer after/ { print "      " substr($$0, index($$0, "porcupine had")) }
/^(FAIL|panic:|--- FAIL)/ { print }
endef
export BENCH_TABLE

docs: build ## regenerate the generated parts of docs/
	$(RIFT) docs docs
	[ $$($(GO) env GOOS)/$$($(GO) env GOARCH) != linux/amd64 ] || $(GO) test -vet=off -count=1 ./harness/sim/internal/kernel -run Manual -update

manual: docs systems ## also regenerate the output that the README and docs/start show, and the screenshots
	RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 ./cmd/internal/dev/manual -run FirstPages -update
	RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 -timeout 20m ./cmd/internal/dev/manual -run TestPictures -pictures

clean: ## remove the build and the stored runs
	rm -rf $(BIN)
	@# Only runs and soaks: a directory named store may also have files that are not Rift's.
	@for store in store rift-store; do \
	  for soak in $$store/{*,*/*}/soak.json; do [ ! -f "$$soak" ] || rm -rf "$${soak%/*}"; done; \
	  for run in $$store/{*,*/*}/[0-9]*T[0-9]*-*/test.json; do \
	    [ ! -f "$$run" ] || { rm -rf "$${run%/*}"; rmdir "$${run%/*/*}" 2>/dev/null; }; done; \
	  [ -e $$store/latest ] || [ ! -L $$store/latest ] || rm $$store/latest; \
	  [ ! -e $$store ] || rmdir $$store 2>/dev/null || echo "kept the other files in $$store"; done
