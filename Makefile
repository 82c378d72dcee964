# Rift: `make` lists the targets.

SHELL        := /bin/bash
GO           ?= go
BIN          := bin
RIFT         := $(BIN)/rift
SCORE        := cmd/internal/dev/score
CONSENSUS    := cmd/internal/dev/consensus
E2E          := ./cmd/internal/e2e
SYSTEMS_TIME ?= 60s
CHAOS_TIME   ?= 30s
CHAOS_SEED   ?=
CHAOS_NEMESIS?= kill:leader,partition,pause,clock
SOAK_TIME    ?= 8h
BUG_SEEDS    ?= 3
BUG_TIME     ?= 45s
CORES        ?= $(shell getconf _NPROCESSORS_ONLN)
PREFIX       ?= /usr/local

include cmd/internal/dev/build.mk cmd/internal/dev/test.mk cmd/internal/dev/dev.mk

.DEFAULT_GOAL := help
.PHONY: help rift build install test test-all race lint chaos soak bugs etcd redis doctor docs clean help-all

help: ## list the main targets
help-all: ## also list those that package and measure Rift
help help-all:
	@grep -hE '^[a-z-]+:.*## ' $(if $(filter help,$@),Makefile,$(MAKEFILE_LIST)) | awk -F ':.*## ' '{printf "  make %-16s %s\n", $$1, $$2}'

# For a quick first verdict, a fresh clone builds only rift at first, unless real nodes probably cannot run. The gate's summary
# includes the first run, which has its name and seed. If that run fails, no earlier summary may remain.
chaos: SEED := $(or $(CHAOS_SEED),$(strip $(shell od -An -N4 -tu4 /dev/urandom)))
chaos: ## test a change of the reference node: CHAOS_TIME (30s) on real nodes, then a minute in the simulation
	@rm -f {store,rift-store}/chaos/{soak.*,ledger.jsonl}
	@if [ ! -e $(BIN)/node.wasm ] && { unshare --user --map-root-user --net true || docker version; } >/dev/null 2>&1; then \
	  $(MAKE) --no-print-directory rift; else $(MAKE) --no-print-directory build; fi
	$(RIFT) run --name chaos --workload register --nemesis $(CHAOS_NEMESIS) --time $(CHAOS_TIME) --seed $(SEED)
	@[ -e $(BIN)/node.wasm ] || $(MAKE) --no-print-directory build
	$(RIFT) soak --gate --name chaos --seed $(SEED)

soak: build ## test real and simulated nodes for SOAK_TIME (8h), or resume a killed soak: docs/guides/soak.md
	$(RIFT) soak --resume --name soak-$$(date -d '12 hours ago' +%F 2>/dev/null || date -v-12H +%F) --time $(SOAK_TIME)

rift: ## build only bin/rift, which tests your own store on real nodes and in the simulation
	@$(MAKE) --no-print-directory programs PROGRAMS=./cmd/rift

build: wasm ## build rift, node (also for the simulation) and clusterctl into bin/
	@$(MAKE) --no-print-directory programs PATCHES=$(PATCHES)

# If Go is not in the PATH, as under sudo, this installs the existing build.
install: ## install rift and clusterctl with man pages and completion under PREFIX (/usr/local)
	@if command -v $(GO) >/dev/null || [ ! -x $(RIFT) ]; then $(MAKE) --no-print-directory build stores; fi
	@cmd/internal/dev/install/tree $(BIN) $(BIN) "$(DESTDIR)$(PREFIX)" && echo "installed under $(DESTDIR)$(PREFIX)"

test: ## run the quick tests of every area, after each change
test-all: ## run all tests at full length, including the slow kernel and Docker suites and the whole manual
race: ## run the quick tests of the concurrent packages with the race detector

# The linters are built here, since `go tool` ignores GOFLAGS and would compile the standard library again.
lint: ## run vet, staticcheck, gofumpt and the comment width check, and check the types for macOS on arm64
	set -e; tools=$$(mktemp -d); trap 'rm -r $$tools' EXIT; \
	  $(GO) build -ldflags=-s -o $$tools/ tool; \
	  for module in . internal/stores harness/rifttest $(SCORE)/servers $(CONSENSUS)/servers; do \
	    (cd $$module; $(GO) vet ./...; GOGC=400 $$tools/staticcheck ./...); done; \
	  unformatted=$$($$tools/gofumpt -l $$(git ls-files -co --exclude-standard '*.go')); \
	  if [ -n "$$unformatted" ]; then echo "not gofumpt'ed:"; echo "$$unformatted"; exit 1; fi
	$(GO) run ./cmd/internal/dev/typecheck darwin/arm64 ./cmd/rift ./cmd/clusterctl ./cmd/node
	GOOS=linux GOARCH=arm64 $(GO) vet ./nemesis/vdso
	$(GO) run ./cmd/internal/dev/style

bugs: build ## show that every planted bug is found, and that the healthy node passes
	$(RIFT) bugs --runs $(BUG_SEEDS) --run-time $(BUG_TIME)
	$(RIFT) bugs --system sharded --runs $(BUG_SEEDS) --run-time $(BUG_TIME)

etcd: build systems ## show that etcd keeps acknowledged writes through kills and power failures
	$(RIFT) run --name etcd --system etcd --nodes 3 --workload durability --nemesis kill,power --time $(SYSTEMS_TIME) --seed 1

# The exit code of a violation is 1.
redis: build systems ## show that redis loses acknowledged writes in power failures, unless it syncs each one
	$(RIFT) run --name redis --system redis --nodes 1 --workload set --rate 1000 --plan docs/examples/power.plan --time $(SYSTEMS_TIME) --seed 1; [ $$? -eq 1 ]
	$(RIFT) run --name redis-always --system redis --nodes 1 --workload set --rate 1000 --plan docs/examples/power.plan --time $(SYSTEMS_TIME) --seed 1 --set appendfsync=always

doctor: build ## try every fault on this machine, and report what is missing
	$(RIFT) doctor

docs: build ## regenerate the generated parts of docs/
	$(RIFT) docs docs
	[ $$($(GO) env GOOS)/$$($(GO) env GOARCH) != linux/amd64 ] || $(GO) test -vet=off -count=1 ./harness/sim/internal/kernel -run Manual -update

clean: ## remove the build and the stored runs
	rm -rf $(BIN)
	@# Only runs and soaks: a directory named store may also have files that are not Rift's.
	@for store in store rift-store; do \
	  for soak in $$store/{*,*/*}/soak.json; do [ ! -f "$$soak" ] || rm -rf "$${soak%/*}"; done; \
	  for run in $$store/{*,*/*}/[0-9]*T[0-9]*-*/test.json; do \
	    [ ! -f "$$run" ] || { rm -rf "$${run%/*}"; rmdir "$${run%/*/*}" 2>/dev/null; }; done; \
	  [ -e $$store/latest ] || [ ! -L $$store/latest ] || rm $$store/latest; \
	  [ ! -e $$store ] || rmdir $$store 2>/dev/null || echo "kept the other files in $$store"; done
