# CGO is off, so that fathom is one static binary. The race detector needs CGO, so `unit` turns it on.
export CGO_ENABLED = 0
# Building, testing and vetting use the same flags, so that they share the build cache.
export GOFLAGS += -trimpath
GO ?= go
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
LDFLAGS = -s -w -X main.version=$(VERSION)
# The timeout is for tests that hang. The test targets pass -vet=off because `make check` runs vet.
TIMEOUT = 40m
TEST = $(GO) test -vet=off -count 1
# Packages in which neither code nor tests start a goroutine. The race detector would only make them ten times slower.
SEQUENTIAL = ./internal/diff/... ./internal/manifests ./internal/mask ./internal/safe ./ui/chart ./ui/draw ./ui/table ./ui/text ./ui/tree \
	./watchers/etcd/codec ./watchers/kinds
# With CGO, kustomize's support for Go plugins makes every test binary keep all code and go through the system's linker.
NO_PLUGINS = kustomize_disable_go_plugin_support
# The build tags of the tests that `make test` does not run.
TAGS = proof,scale,screenshots

.PHONY: help
help:
	@echo 'make build        bin/fathom and bin/fathom-sandbox'
	@echo 'make install      fathom, its man page and completions, in PREFIX (/usr/local) below DESTDIR'
	@echo 'make dist         tarballs, .deb and .rpm in dist/, with checksums'
	@echo 'make demo         open fathom on a sandbox cluster with sample workloads'
	@echo 'make demo-sample  regenerate the sample that fathom --demo shows'
	@echo 'make test         all tests: make unit, and beside it make sandbox-suite'
	@echo 'make unit         the tests outside of test/, with the race detector'
	@echo 'make sandbox-suite  test/e2e, test/integration and the tests of the sandbox itself, on real control planes'
	@echo 'make check        gofmt, vet, staticcheck'
	@echo 'make real-node    get kubelet, containerd, runc and busybox for `fathom-sandbox up --real-node`'
	@echo 'make proof        tests that take hours: random keys, third-party software, large clusters; PROOF=NAME runs one'
	@echo 'make bench        Go benchmarks, then fathom with 50,000 and 150,000 pods and with 1,000,000 etcd keys, and make latency'
	@echo 'make latency      the scenarios of test/e2e that have limits on time, held to them'
	@echo 'make screenshots  regenerate docs/screenshots from a real run'

.PHONY: build
build: bin/fathom bin/fathom-sandbox

.PHONY: bin/fathom
bin/fathom:
	@[ -x $@ ] || echo 'building fathom: the first time takes 2 to 3 minutes on 2 cores'
	@$(GO) build -ldflags='$(LDFLAGS)' -o $@ ./cmd/fathom

.PHONY: bin/fathom-sandbox
bin/fathom-sandbox:
	@[ -x $@ ] || echo 'building the sandbox (a whole Kubernetes control plane): the first time takes 4 to 6 minutes on 2 cores'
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

# Checks and unit tests need the processor, while the sandbox suite mostly waits, so they run side by side. The output of each command
# appears in one piece when it has ended.
ifneq ($(filter test,$(MAKECMDGOALS)),)
MAKEFLAGS += --jobs=2 --keep-going --output-sync=line
endif

.PHONY: test
test: sandbox-suite unit

.PHONY: tools
tools:
	@.ci/tools

# Under nice, because the servers of a sandbox elect a new leader when they wait too long for the processor.
.PHONY: unit
unit: tools | $(filter check,$(MAKECMDGOALS))
	nice -n 5 $(TEST) -timeout $(TIMEOUT) $(SEQUENTIAL)
	CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 nice -n 5 $(TEST) -race -tags $(NO_PLUGINS) -timeout $(TIMEOUT) \
		$$($(GO) list ./... | grep -v ^fathom/test/ | grep -vxF "$$($(GO) list $(SEQUENTIAL))")

# One package after the other, each with two sandboxes at once.
.PHONY: sandbox-suite
sandbox-suite: tools build bin/etcdctl bin/etcdutl
	$(TEST) -p 1 -parallel 2 -timeout $(TIMEOUT) ./test/e2e/... ./test/integration/...
	cd cmd/sandbox && FATHOM_SANDBOX_TEST=1 $(TEST) -timeout $(TIMEOUT) ./...

# Tests that take too long for `make test`: the packages with the build tag proof, and then `make bench`. SOAK is how long the test
# with random keys runs. A test that needs something this machine does not have is skipped, and says what is missing and how to get it.
# PROOF=NAME runs only the matching tests, as go test -run does, and no benchmarks.
SOAK ?= 1h

.PHONY: proof
proof: tools build bin/etcdctl
	-$(MAKE) real-node
	FATHOM_SOAK=$(SOAK) GO='$(GO)' .ci/proof '$(PROOF)'
	$(if $(PROOF),,$(MAKE) bench)

.PHONY: check
check:
	@out=$$(gofmt -l $$(git ls-files '*.go')); [ -z "$$out" ] || { echo "not gofmt-clean:"; echo "$$out"; exit 1; }
	nice $(GO) vet -tags $(TAGS) ./...
	cd cmd/sandbox && nice $(GO) vet ./...
	nice $(GO) build -o bin/staticcheck honnef.co/go/tools/cmd/staticcheck
	nice bin/staticcheck -tags $(TAGS) ./...
	cd cmd/sandbox && nice ../../bin/staticcheck ./...

# Runs the Go benchmarks and the unit tests with their limits by the clock, then measures fathom on large clusters (NODES/PODS) and compares it with a bare informer and kubectl; see
# docs/performance.md. SCALE= skips the clusters, KEYS= skips the etcd with many keys. On a busy machine the times mean little,
# so no package is compiled while another is measured.
SCALE ?= 1000/50000 5000/150000
KEYS ?= 1000000

.PHONY: bench
bench: build bin/etcdctl
	$(TEST) -p 1 -run '^$$' -bench . -benchmem $$(git grep -l '^func Benchmark' -- '*_test.go' ':!cmd/sandbox' ':!test' | xargs dirname | sort -u | sed 's|^|./|')
	FATHOM_TEST_CLOCK=1 $(GO) test -p 1 -count 1 $$(git grep -l testclock.Limit -- '*_test.go' ':!test' | xargs dirname | sort -u | sed 's|^|./|')
	@failed=; for size in $(SCALE); do \
		$(GO) test -tags scale -run '^TestScale$$' -count 1 -v -timeout 60m ./test/scale -scale.nodes $${size%/*} -scale.pods $${size#*/} \
			-scale.json $(CURDIR)/bin/scale-$${size#*/}.json || failed="$$failed $$size"; \
	done; \
	$(GO) test -tags scale -run '^TestScaleKinds$$' -count 1 -v -timeout 30m ./test/scale || failed="$$failed kinds"; \
	$(GO) test -tags scale -run '^TestScalePath$$' -count 1 -v -timeout 30m ./test/scale || failed="$$failed path"; \
	$(GO) test -tags scale -run '^TestScaleTravel$$' -count 1 -v -timeout 30m ./test/scale -scale.nodes 100 -scale.pods 5000 || failed="$$failed travel"; \
	$(GO) test -tags scale -run '^TestScaleFleet$$' -count 1 -v -timeout 30m ./test/scale -scale.nodes 100 -scale.pods 5000 || failed="$$failed fleet"; \
	for n in $(KEYS); do \
		$(GO) test -tags scale -run '^TestScaleKeys$$' -count 1 -v -timeout 30m ./test/scale -scale.keys $$n || failed="$$failed $$n-keys"; \
	done; \
	$(MAKE) latency || failed="$$failed latency"; \
	[ -z "$$failed" ] || { echo "make bench: missed at$$failed"; exit 1; }

# How soon the first frame, a key, a new leader or a lost server shows. `make test` runs the same scenarios, and only logs the times.
.PHONY: latency
latency: tools build
	$(TEST) -v -timeout $(TIMEOUT) ./test/e2e -timed

# Regenerates the table in docs/keys.md from the key map, and the schema of the configuration file.
.PHONY: keys
keys: bin/fathom
	@{ sed '/^|/,$$d' docs/keys.md; bin/fathom keys --config=; } >bin/keys.md && cp bin/keys.md docs/keys.md
	@bin/fathom config schema >docs/config.schema.json

.PHONY: screenshots
screenshots: build
	$(TEST) -tags screenshots ./test/screenshots
