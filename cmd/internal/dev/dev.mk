# The targets that measure Rift itself, and regenerate its files. The Makefile includes this.

KILLS        ?= 100
KILLS_SEED   ?= 1
MACHINES     ?=
ENGINES      ?= trixie forky podman
RIFT_KUBE_BIN?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/rift/kubernetes
KUBE_TESTS   ?=
SUITES       ?=
EARLIER      ?=
QUICK        ?=
LIST         ?=
FAULT_TRIALS ?= 20
FUZZ_TIME    ?= 20s
BENCH_TIME   ?= 3x

.PHONY: score consensus cost races mistakes fixes isolation shortcuts restores suites sequences changes ids fuzz coverage mutants bench bench-report etcdbench manykeys proto kills machines engines kubernetes kubernetes-test faults manual verdicts

suites: ## run other projects' tests on Linux and in the simulation, and compare: harness/sim/internal/kernel/README.md
	cd harness/sim/native && $(GO) test -vet=off -timeout 2h -parallel $(CORES) -run 'TestSuites/$(SUITES)' -suites

sequences: ## run SEQUENCES (10000) of calls on sockets and pipes on Linux and in the simulation, and compare: harness/sim/internal/kernel/README.md
	cd harness/sim/native && $(GO) test -vet=off -timeout 1h -parallel $(CORES) -run TestSequencesBehaveAsOnLinux -sequences $(or $(SEQUENCES),10000)

verdicts: rift ## check the verdicts of CASES (1000) generated suites and stores, and of CLUSTERS (300): CONTRIBUTING.md
	RIFT_FULL=1 $(GO) test -vet=off -count=1 -timeout 0 -v ./cmd/internal/dev/verdicts -run 'TestGenerated(Cases|Environments)' -rift $(abspath $(RIFT)) -cases $(or $(CASES),1000)
	RIFT_FULL=1 $(GO) test -vet=off -count=1 -timeout 0 -v ./cmd/internal/dev/verdicts -run TestGeneratedClusters -rift $(abspath $(RIFT)) -cases $(or $(CLUSTERS),300)
	RIFT_FULL=1 $(GO) test -vet=off -count=1 -timeout 0 -v ./cmd/internal/dev/verdicts -run TestEachUnsyncedFunction -rift $(abspath $(RIFT)) -cases $(or $(JOURNALS),12)

changes: rift ## measure --base and bisecting on generated Git histories
	RIFT_FULL=1 RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 -timeout 0 -v ./cmd/internal/dev/changes -all -blindings 40

ids: rift ## measure how well the IDs of findings tell ten bugs of one store apart
	RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 -timeout 2h -v -run TestTenBugs $(E2E)/soaks -ids

# Go fuzzes one target at a time. The source is searched for them, since `go test -list` would link the tests of every package.
# By default, Go would spend a whole minute on minimizing the first large input that reaches new code.
fuzz: ## fuzz every parser for FUZZ_TIME (20s), on CORES cores
	@failed=; for found in $$(grep -roE --include='*_test.go' --exclude-dir={bin,testdata} '^func Fuzz\w+' . | sed 's/func //' | sort); do \
	  package=$${found%/*} target=$${found#*:}; echo "$$package $$target"; \
	  $(GO) test -vet=off -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZ_TIME) -fuzzminimizetime 1s -parallel $(CORES) $$package || \
	    failed="$$failed $$package:$$target"; \
	  done; [ -z "$$failed" ] || { echo "failed:$$failed" >&2; exit 1; }

coverage: ## measure the share of the node's statements that a night's soak reaches: docs/node/testing.md
	$(GO) build -cover -covermode=atomic -coverpkg=./node/...,./cmd/internal/dev/coverage/rift \
	  -o $(BIN)/coverage/ ./cmd/internal/dev/coverage/rift
	$(GO) run ./cmd/internal/dev/coverage -dir $(BIN)/coverage $(COVERAGE_FLAGS)

mutants: build ## measure the share of the node's planted bugs and mutants that `make chaos` finds: docs/node/testing.md
	$(GO) run ./cmd/internal/dev/mutants -rift $(RIFT) -dir $(BIN)/mutants $(MUTANTS_FLAGS)

# Rift as of a commit, without the WebAssembly node.
$(BIN)/rift-%:
	@rm -rf $@.part && mkdir -p $@.part && git archive $* | tar -x -C $@.part
	cd $@.part && $(GO) build -buildvcs=false -o ../rift-$* ./cmd/rift
	@rm -r $@.part

# EARLIER is a commit to compare with. QUICK=1 gives each soak one seed and one CPU minute.
# LIST=replication measures the faults that need several nodes, and LIST=deep the bugs that need several ordered steps.
score: build $(EARLIER:%=$(BIN)/rift-%) ## measure how soon a soak finds real and planted bugs: docs/internals/score.md
	$(GO) run ./$(SCORE) -rift $(RIFT) $(EARLIER:%=-earlier $(BIN)/rift-%) -dir $(BIN)/score/results -jobs $(CORES) \
	  $(LIST:%=-list %) $(if $(filter replication,$(LIST)),-cpu 5m) $(if $(QUICK),-seeds 1 -cpu 1m -controls 30s) $(SCORE_FLAGS)

# One fixed release drops the mutants that fail without faults, so that all builds get the same ones.
SCREENER := $(BIN)/rift-12d18f9b
consensus: rift $(SCREENER) $(EARLIER:%=$(BIN)/rift-%) ## measure the share of mutants in two Raft libraries that a soak catches: cmd/internal/dev/consensus
	$(GO) run ./$(CONSENSUS) -rift $(RIFT) $(EARLIER:%=-earlier $(BIN)/rift-%) -screener $(SCREENER) -dir $(BIN)/consensus \
	  -jobs $(CORES) $(CONSENSUS_FLAGS)

cost: rift $(EARLIER:%=$(BIN)/rift-%) ## measure what a trial costs, beside the same work without Rift: docs/internals/benchmarks.md
	$(GO) run ./cmd/internal/dev/cost $(COST_FLAGS) $(RIFT) $(EARLIER:%=$(BIN)/rift-%)

races: rift ## search for ten textbook races each in Python and Java, and test their correct twins
	RIFT_FULL=1 RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 -timeout 0 -v -run TestTextbookRaces $(E2E)/commands -all-races

mistakes: rift ## check that crash states reveal each of 16 planted mistakes in a store's use of its files
	RIFT_FULL=1 RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 -timeout 0 -v -parallel $(CORES) -run TestCrashMistakesAreFound $(E2E)/soaks -mistakes

fixes: rift ## check that `rift replay` and `rift regress` tell right fixes from wrong ones (20 CPU minutes)
	RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 -timeout 0 -v -run TestEveryFix $(E2E)/failures -fixes

isolation: ## compare the checker of transactions with brute force, also for the longer histories
	$(GO) test -vet=off -count=1 -timeout 0 ./checker/txn -long

shortcuts: ## compare 5,000 trials in memory with runs from boot, and the crash states of 100 programs with a slow twin
	RIFT_FULL=1 $(GO) test -vet=off -count=1 -timeout 0 -v -parallel $(CORES) ./internal/search/commands -trials 2500 -programs 100

restores: ## check that RESTORES (100) runs from snapshots equal those from boot, for each simulated run in RUNS
	$(GO) run ./cmd/internal/dev/restores -n $(or $(RESTORES),100) $(RUNS)

$(BIN)/score/planted-raft: $(wildcard $(SCORE)/planted/raft/*.[ch])
	@mkdir -p $(@D)
	$(CC) -O1 -g -o $@ $(SCORE)/planted/raft/*.c -lpthread

$(BIN)/score/planted-vr: $(wildcard $(SCORE)/planted/vr/*.[ch]) \
  $(addprefix $(SCORE)/planted/raft/,base.h buf.c file.c http.c kv.c net.c thread.c)
	@mkdir -p $(@D)
	$(CC) -O1 -g -o $@ $(filter %.c,$^) -lpthread

$(BIN)/score/planted-quorum: $(wildcard $(SCORE)/planted/quorum/*.go)
	$(GO) build -o $@ ./$(SCORE)/planted/quorum

$(BIN)/score/planted-tags: $(wildcard $(SCORE)/planted/tags/*.go)
	$(GO) build -buildvcs=false -o $@ ./$(SCORE)/planted/tags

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
$(BIN)/score/%: $(wildcard $(SCORE)/servers/internal/*/*.go)
	@mkdir -p $@.part && cp $(SCORE)/servers/go.mod $(SCORE)/servers/go.sum $@.part
	$(GO) get $(MODFILE) $(RELEASE)
	$(GO) build $(MODFILE) -mod=mod -buildvcs=false -ldflags '-s -w' -o $(abspath $@) ./$(SERVER)
	@rm -r $@.part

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
	RIFT_FULL=1 RIFT_KILLS=$(KILLS) RIFT_KILLS_SEED=$(KILLS_SEED) RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 -timeout 60m -v -run 'TestAKilledRun' $(E2E)/nodes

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

kubernetes: ## build Kubernetes and Helm into RIFT_KUBE_BIN, once; kubernetes-test uses them: docs/guides/machines.md
	cmd/internal/dev/kubelab/build $(RIFT_KUBE_BIN)

kubernetes-test: build kubernetes ## start a cluster of three machines, test --cluster kubernetes on it, and remove it
	@set -e; dir=$$(mktemp -d -p /var/tmp); export RIFT_KUBE_BIN=$(RIFT_KUBE_BIN) RIFT_KUBE_DIR=$$dir/cluster; \
	  trap "cmd/internal/dev/kubelab/cluster down; rm -r $$dir" EXIT; set -x; \
	  cmd/internal/dev/kubelab/cluster up; $(RIFT) image $$dir/rift.tar; cmd/internal/dev/kubelab/cluster import $$dir/rift.tar; \
	  RIFT_KUBE_TEST=1 RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 -timeout 60m -v -run '$(KUBE_TESTS)' ./cmd/internal/dev/kubelab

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

manual: docs systems ## also regenerate the output that the README and docs/start show, and the screenshots
	RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 ./cmd/internal/dev/manual -run FirstPages -update
	RIFT_TEST_BIN=$(abspath $(BIN)) $(GO) test -vet=off -count=1 -timeout 20m ./cmd/internal/dev/manual -run TestPictures -pictures
