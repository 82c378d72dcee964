# How `make test`, `make test-all` and `make race` run the tests. The Makefile includes this.

TEST_FLAGS   ?=

# Quick tests mostly wait, so many run at once. Long ones keep a core busy: they would starve each other's nodes, and each simulation
# needs more CPU time when it shares its core.
FULL          = $(filter 1,$(RIFT_FULL))
TEST_JOBS    ?= $(shell expr $(CORES) + $(if $(FULL),1,2))
PARALLEL      = $(shell expr $(if $(FULL),1 + $(CORES) / 4,$(CORES) + 2))

# Other packages keep all cores busy, so the compiler needs less CPU time with one thread and no garbage collection. Running tests
# come first, since their nodes use CPU time for as long as they have to wait.
LEAN_TOOLS   := '-toolexec=nice env GOMAXPROCS=1 GOGC=off GOMEMLIMIT=2GiB'

# Packages whose tests take longest. They start first, so that none is left to run alone at the end.
SLOW_TESTS := $(E2E)/... ./cmd/riftcmd ./cmd/internal/dev/... ./harness ./harness/sim ./harness/sim/native ./node ./cmd/clusterctl \
  ./nemesis/... ./internal/search/... ./workloads ./reports/... ./cmd/... ./node/... ./internal/gitsync ./harness/...

# At full length, these need the most CPU time, in this order. They run last instead: the other packages mostly wait, and CI lints
# meanwhile.
BUSY_TESTS := $(addprefix rift/cmd/,internal/dev/manual internal/e2e/soaks internal/e2e/simulation internal/e2e/commands \
  internal/dev/changes internal/dev/verdicts internal/e2e/nodes internal/e2e/failures riftcmd internal/dev/score) \
  rift/harness/sim rift/harness/sim/native rift/cmd/internal/dev/protocols rift/internal/search/commands

# Packages that `test` does not even link: those whose tests are all long, the tools that measure Rift itself, and the optional
# features of the reference node, which is complete.
ALL_LONG    := cmd/rift|harness/internal/(docker|ssh)|cmd/internal/dev/(changes|protocols)
TOOLS       := cmd/internal/dev/(consensus|consensus/mutate|coverage|kubelab|machines|mutants|score|soakuntil|typecheck|verdicts)
NODE_EXTRAS := cmd/nodecmd|internal/gitsync.*|node/(client|lock|values|internal/(console|etcdapi|etcdsnap|gateway.*|lsm|scratch))
LONG_ONLY   := ^rift/($(ALL_LONG)|$(TOOLS)|$(NODE_EXTRAS))$$

# The race detector gets the packages that start goroutines. It cannot see into the programs that
# a test starts, so it leaves out the packages whose tests mainly do that.
CONCURRENT = $$(grep -rlE --include='*.go' --exclude='*_test.go' --exclude-dir=testdata '^\s*go \w+[.(]|\.Go\(' \
  checker harness internal nemesis node reports workloads | xargs -n1 dirname | sort -u | grep -Ev '$(START_PROGRAMS)' | sed 's,^,./,')
START_PROGRAMS := ^(harness/(sim|rifttest)|internal/(stores|search/commands))(/|$$)

# With cgo, which the race detector needs, Pebble would use a compressor in C, unlike the programs. The tests hardly run most libraries,
# so those are compiled without optimization, which is faster.
RACE_FLAGS := -race -tags=pebblegozstd $(foreach host,github.com go.opentelemetry.io google.golang.org,'-gcflags=$(host)/...=-dwarf=false -N -l')

# Without the race detector, the tests use the simulation engine of `build`. They share its compiled packages and, once they know its
# version, its compiled node. With the race detector, each process would sleep for a second at its end unless told otherwise.
WAZERO := github.com/tetratelabs/wazero
test test-all: LINK = -X $(WAZERO)/internal/version.version=$$($(GO) list -m -f '{{.Version}}' $(WAZERO))
test test-all: ENGINE = $$([ ! -f $(BIN)/engine/go.mod ] || echo -modfile=$(BIN)/engine/go.mod)
test test-all: GO_TEST = $(GO) test $(LEAN_TOOLS) -p $(TEST_JOBS) -parallel $(PARALLEL)
test test-all: export RIFT_SIM_QUICK := yes
test test-all: TESTED = $(SLOW_TESTS) ./...
test test-all: LAST = $(if $(FULL),$(BUSY_TESTS))
test-all: export RIFT_FULL := 1
race: GO_TEST = CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(GO) test $(LEAN_TOOLS) $(RACE_FLAGS) -p $$(($(CORES) + 1))
race: LINK = -linkmode=internal
race compile-race: TESTED = $(CONCURRENT) ./internal/base/bubble
race: LONG_ONLY := ^rift/$(ALL_LONG)$$
LEAVE_OUT = $(if $(FULL),,| grep -Ev '$(LONG_ONLY)')

# While the first tests compile, a short run compiles the simulated node once for all of them.
# `make lint` vets the tests, and linking is faster without symbols. Go test does not list skipped tests, so they are listed at the end.
test test-all race: build
	@skipped=$$(mktemp) && trap "rm -f $$skipped" EXIT && export RIFT_SKIPPED=$$skipped RIFT_TEST_BIN=$(abspath $(BIN)); \
	  { $(RIFT) sim --nodes 1 --time 1ms --store $(BIN)/warm >/dev/null; rm -rf $(BIN)/warm; } & \
	  $(MAKE) --no-print-directory -k systems; \
	  packages=$$($(GO) list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' $(TESTED) $(LEAVE_OUT)) || exit 1; \
	  packages="$$(grep -Fxv -e '' $(LAST:%=-e %) <<<"$$packages") $(LAST)"; \
	  (cd harness/rifttest && PATH=$(abspath $(BIN)):$$PATH $(GO_TEST) -vet=off -ldflags=-s $(TEST_FLAGS) .) & rifttest=$$!; \
	  (cd internal/stores && $(GO_TEST) -vet=off -ldflags=-s $(TEST_FLAGS) ./server) & server=$$!; \
	  $(GO_TEST) $(ENGINE) -vet=off -ldflags "-s $(LINK)" -timeout 70m $(TEST_FLAGS) $$packages; exit=$$?; \
	  wait $$rifttest || exit=1; wait $$server || exit=1; wait; \
	  [ "$$RIFT_FULL" = 1 ] || find */ -name '*_test.go' -not -path '*/testdata/*' -exec awk -v long='$(LONG_ONLY)' "$$COUNT_LONG" {} +; \
	  if [ -s $$skipped ]; then echo "NOT TESTED on this machine, $$(wc -l <$$skipped) tests:"; sort $$skipped; fi; exit $$exit

# Lets CI compile for `race` while other tests wait.
.PHONY: compile-race
compile-race:
	@CGO_ENABLED=1 $(GO) list $(LEAN_TOOLS) $(RACE_FLAGS) -export -test $(TESTED) >/dev/null

# Counts the tests that call need.Full, and those of the packages in LONG_ONLY. It reads the source, since Go's cache hides skips.
define COUNT_LONG
FNR == 1 { pkg = "rift/" FILENAME; sub("/[^/]*$$", "", pkg) }
/^func / { test = /^func Test/ && !/^func TestMain/ }
test && (pkg ~ long || /need\.Full\(/) { count++; test = 0 }
END { print "Left out " count " long tests, wholly or in part; `make test-all` runs them." }
endef
export COUNT_LONG
