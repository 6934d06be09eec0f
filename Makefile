# CGO is off, so that fathom is one static binary. The race detector needs CGO, so `race` turns it on.
export CGO_ENABLED = 0
# Building, testing and vetting use the same flags, so that they share the build cache. No binary keeps DWARF, and the compiler
# and the linker are faster with a larger heap.
export GOFLAGS += -trimpath -gcflags=all=-dwarf=false '-toolexec=env GOGC=400'
GO ?= go
VERSION ?= $(shell cat cmd/fathom/version.txt)$(addprefix +,$(shell git describe --always --abbrev=8 --exclude='*' --dirty=.dirty 2>/dev/null))
LDFLAGS = -s -w -X main.version=$(VERSION)
# The timeout is for tests that hang. The test targets pass -vet=off because `make check` runs vet.
TIMEOUT = 40m
GO_TEST = $(GO) test
TEST = $(GO_TEST) -vet=off -timeout $(TIMEOUT)
# With the default heap, unit tests and staticcheck spend much of their time collecting garbage. Tests of bin/fathom keep the default.
LARGE_HEAP = GOGC=400 GOMEMLIMIT=3GiB
# Go's test cache does not see the files that a child process reads, so `make test` always runs these packages.
UNCACHED = ./internal/house ./test/cluster
# The packages of `make race`: those that own state that goroutines share.
RACED = ./actions ./actions/forward ./analysis/diagnosis ./analysis/diagnosis/internal/engine ./cluster ./cluster/credentials \
	./internal/run ./ui ./ui/term ./watchers ./watchers/collect ./watchers/etcd ./watchers/feed ./watchers/podlogs ./watchers/scan
# With CGO, kustomize's support for Go plugins makes every test binary keep all code and go through the system's linker.
NO_PLUGINS = kustomize_disable_go_plugin_support
# The build tags of the tests that `make test` does not run.
TAGS = proof,scale,screenshots

# test/sweeps.txt has whole packages, and single tests of other packages.
SWEEP_PACKAGES = $(shell awk '/^\./ && NF == 1' test/sweeps.txt)
PACKAGES_WITH_SWEEPS = $(sort $(shell awk '/^\./ && NF > 1 { print $$1 }' test/sweeps.txt))
SWEEP_TESTS = '^($(shell awk '/^\./ { for (i = 2; i <= NF; i++) print $$i }' test/sweeps.txt | paste -sd '|' -))$$'

# With ONCE=1, the steps run each test once and link few packages twice: `make test` leaves out what `make race` and
# `make sandbox-suite` run, and includes the sweeps of its packages. `make sweeps` then has only those of the raced packages.
ifdef ONCE
NOT_IN_TEST = $(RACED) ./test/cluster
IN_SWEEPS = $(RACED)
else
NOT_IN_TEST = $(SWEEP_PACKAGES)
IN_SWEEPS = %
SKIP_SWEEPS = -skip $(SWEEP_TESTS)
endif
ALL_PACKAGES = $(patsubst fathom/%,./%,$(shell $(GO) list -e ./...))
# The packages with sweeps take longest, so they start first.
SLOW_PACKAGES = ./cmd/fathom $(filter-out ./cmd/fathom,$(SWEEP_PACKAGES) $(PACKAGES_WITH_SWEEPS))
UNIT_PACKAGES = $(filter-out $(UNCACHED) $(NOT_IN_TEST),$(SLOW_PACKAGES) $(filter-out $(SLOW_PACKAGES),$(ALL_PACKAGES)))

# etcd members elect a new leader when they wait too long for the processor, so the targets do not compete for it.
.NOTPARALLEL:

.PHONY: help
help:
	@echo 'make try          build bin/fathom, and open its sample cluster'
	@echo 'make build        bin/fathom and bin/fathom-sandbox'
	@echo 'make install      fathom, its man page and completions, in PREFIX (/usr/local) below DESTDIR'
	@echo 'make dist         tarballs, .deb and .rpm in dist/, with checksums'
	@echo 'make demo         open fathom on a sandbox cluster with sample workloads'
	@echo 'make demo-sample  regenerate the sample that fathom --demo shows'
	@echo 'make test         unit tests, the cases of the rules, and the tutorial; needs only Go'
	@echo 'make sweeps       the slow tests in test/sweeps.txt: every view, random histories, several etcd members'
	@echo 'make race         the packages that own shared state, with the race detector; needs a C compiler'
	@echo 'make sandbox-suite  the tests on real control planes; needs Linux, tmux and strace'
	@echo 'make test-all     these four in turn, each test once'
	@echo 'make check        gofmt, vet, staticcheck'
	@echo 'make real-node    get kubelet, containerd, runc and busybox for `fathom-sandbox up --real-node`'
	@echo 'make proof        comparisons with other software, and every package raced; PROOF=NAME runs one test, or a group of test/proof/groups.txt'
	@echo 'make soak         random keys for an hour, or for SOAK'
	@echo 'make bench        Go benchmarks, every view, 50,000 and 150,000 pods, 1,000,000 etcd keys, and make latency; BENCH=NAME runs one'
	@echo 'make latency      the scenarios of test/cluster that have limits on time, held to them'
	@echo 'make screenshots  regenerate docs/screenshots from a real run'

.PHONY: try
try: bin/fathom
	@bin/fathom --demo

.PHONY: build
build: bin/fathom bin/fathom-sandbox

.PHONY: bin/fathom
bin/fathom:
	@[ -x $@ ] || echo 'building fathom: the first time takes several minutes'
	@$(GO) build -ldflags='$(LDFLAGS)' -o $@ ./cmd/fathom

.PHONY: bin/fathom-sandbox
bin/fathom-sandbox:
	@[ -x $@ ] || echo 'building the sandbox (a whole Kubernetes control plane): the first time takes several minutes'
	@cd cmd/sandbox && $(GO) build -ldflags='-s -w' -o ../../$@ .

PREFIX ?= /usr/local
TARGET = $(DESTDIR)$(patsubst ~/%,$(HOME)/%,$(PREFIX))

# Under sudo there is often no Go, so a program that has been built is installed as it is.
.PHONY: install
install: $(if $(and $(SUDO_USER),$(wildcard bin/fathom)),,bin/fathom)
	@.ci/stage '$(TARGET)'
	@umask 022 && mkdir -p '$(TARGET)/bin' && install -m 755 bin/fathom '$(TARGET)/bin/fathom'
	@echo 'installed $(TARGET)/bin/fathom'

PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
NFPM = github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.46.3

.PHONY: dist
dist: bin/fathom
	@GO='$(GO)' VERSION='$(VERSION)' LDFLAGS='$(LDFLAGS)' PLATFORMS='$(PLATFORMS)' NFPM='$(NFPM)' .ci/dist

# etcd's own tools, in the sandbox's version. The tests run a recovery's commands with them; the benchmarks compare fathom with etcdctl.
.PHONY: bin/etcdctl bin/etcdutl
bin/etcdctl bin/etcdutl:
	@cd cmd/sandbox && $(GO) build -ldflags='-s -w' -o ../../$@ go.etcd.io/etcd/$(@F)/v3

# What .ci/run reports with.
.PHONY: bin/gotestsum bin/timings
bin/gotestsum:
	@$(GO) build -o $@ gotest.tools/gotestsum
bin/timings:
	@$(GO) build -o $@ ./test/timings

# What `fathom-sandbox up --real-node` needs.
.PHONY: real-node
real-node:
	@.ci/real-node

.PHONY: demo
demo: build
	@.ci/demo

.PHONY: demo-sample
demo-sample: build
	@.ci/demo-sample
	$(TEST) ./cmd/fathom/demo

# Some packages mostly wait for child processes and timeouts, so one more runs than there are cores.
PACKAGES_AT_ONCE = -p $(shell expr $$(getconf _NPROCESSORS_ONLN) + 1)

.PHONY: test
test: bin/fathom
	@$(LARGE_HEAP) $(TEST) $(PACKAGES_AT_ONCE) $(SKIP_SWEEPS) $(UNIT_PACKAGES)
	@$(TEST) -count 1 $(filter-out $(NOT_IN_TEST),$(UNCACHED))
	@[ -n '$(ONCE)' ] || echo 'Not run: make sweeps, make race and make sandbox-suite. make test-all includes them.'

.PHONY: test-all
test-all:
	@$(MAKE) test sweeps race sandbox-suite ONCE=1

# The last line repeats the terminal's tests on the paths that macOS and su take.
.PHONY: sweeps
sweeps:
	@$(if $(ONCE),,$(LARGE_HEAP) $(TEST) $(SWEEP_PACKAGES))
	@$(LARGE_HEAP) $(TEST) $(PACKAGES_AT_ONCE) -run $(SWEEP_TESTS) $(filter $(IN_SWEEPS),$(PACKAGES_WITH_SWEEPS))
	@$(TEST) -tags termfallback -skip $(SWEEP_TESTS) ./ui/term

RACE = GOGC=400 CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(TEST) -race -tags $(NO_PLUGINS)

.PHONY: race
race:
	@$(RACE) $(PACKAGES_AT_ONCE) -skip $(SWEEP_TESTS) $(RACED)

# The proof group race.
.PHONY: race-all
race-all: TIMEOUT = 3h
race-all: bin/fathom
	$(RACE) -count 1 ./...

# The sandbox's own tests start their test binary and nothing else, so Go's test cache knows when they have to run again.
.PHONY: sandbox-suite
sandbox-suite: build bin/etcdctl bin/etcdutl
	$(LARGE_HEAP) FATHOM_SANDBOX_TEST=1 $(TEST) -count 1 ./test/cluster
	cd cmd/sandbox && FATHOM_SANDBOX_TEST=1 $(TEST) ./...

# A proof that needs something this machine does not have is skipped, and says what is missing and how to get it.
.PHONY: proof
proof: build bin/etcdctl
	GO='$(GO)' .ci/proof $(foreach name,$(PROOF),'$(name)')

SOAK ?= 1h

.PHONY: soak
soak: build
	FATHOM_SOAK=$(SOAK) GO='$(GO)' .ci/proof soak

.PHONY: check
check:
	@out=$$(gofmt -l $$(git ls-files '*.go')); [ -z "$$out" ] || { echo "not gofmt-clean:"; echo "$$out"; exit 1; }
	$(GO) vet -tags $(TAGS) ./...
	cd cmd/sandbox && $(GO) vet ./...
	$(GO) build -o bin/staticcheck honnef.co/go/tools/cmd/staticcheck
	$(LARGE_HEAP) bin/staticcheck -tags $(TAGS) ./...
	cd cmd/sandbox && $(LARGE_HEAP) ../../bin/staticcheck ./...
	cd test/proof/gitops && $(GO) vet ./... && $(LARGE_HEAP) ../../../bin/staticcheck ./...

# See docs/dev/performance.md. SCALE has the clusters of TestScale as NODES/PODS, and KEYS the sizes of TestScaleKeys.
# SEED draws the cluster of TestScaleViews, and ROWS selects its rows.
SCALE ?= 1000/50000 5000/150000
KEYS ?= 1000000

.PHONY: bench
bench: build bin/etcdctl
	@GO='$(GO)' SCALE='$(SCALE)' KEYS='$(KEYS)' .ci/bench '$(BENCH)'

# How soon the first frame, a key, a new leader or a lost server shows. `make test-all` runs the same scenarios, and only logs the times.
.PHONY: latency
latency: build
	@GO='$(GO)' .ci/bench latency

# Regenerates the table in docs/reference/keys.md from the key map, and the schema of the configuration file.
.PHONY: keys
keys: bin/fathom
	@{ sed '/^|/,$$d' docs/reference/keys.md; bin/fathom keys --config=; } >bin/keys.md && cp bin/keys.md docs/reference/keys.md
	@bin/fathom config schema >docs/config.schema.json

.PHONY: screenshots
screenshots: build
	$(TEST) -count 1 -tags screenshots ./test/screenshots
