# How the programs, their packages and the ready systems are built. The Makefile includes this.

SYSTEMS      := etcd-server redis-server
PLATFORMS    ?= linux/amd64 linux/arm64 darwin/arm64

.PHONY: wasm programs package systems stores

# Every target compiles with the same flags, so each package is compiled once. The compiler and the linker are faster without debug
# information and with fewer garbage collections. For a debugger, use a plain `go build`.
export CGO_ENABLED := 0
export GOFLAGS := $(GOFLAGS) -trimpath -gcflags=all=-dwarf=false '-toolexec=env GOGC=400'

# The simulation patches the Go runtime and wazero. If a patch no longer applies, the build falls back to the originals with a warning,
# unless PATCHES is "required". CI and `make package` require them.
PATCHES      ?= $(if $(CI),required,optional)
without_patch = if [ $(PATCHES) = required ]; then echo "make: a patch no longer applies; update harness/sim/$(1)" >&2; exit 1; fi; \
	  echo "make: warning: $(2)" >&2

# What `rift version` prints. VERSION is the number of a release, and DOWNLOADS the URL of the directory with its packages.
COMMIT       = $(shell git log -1 --format='%H %cI' 2>/dev/null)
COMMIT_TIME  = $(or $(shell git log -1 --format=%ct 2>/dev/null),0)
LDFLAGS      = $(STRIP) -X 'rift/internal/base/build.stamp=$(COMMIT)' $(if $(VERSION),-X main.version=$(VERSION)) \
  $(if $(DOWNLOADS),-X rift/internal/base/build.Package=$(DOWNLOADS)/rift_$(VERSION)_amd64.deb)
PACKAGE_VERSION = $(or $(VERSION),0.0.$(shell date -u -d @$(COMMIT_TIME) +%Y%m%d 2>/dev/null || date -u -r $(COMMIT_TIME) +%Y%m%d))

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
