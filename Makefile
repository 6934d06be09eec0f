# CGO is off, so that fathom is one static binary. The race detector needs CGO, so `unit` turns it on.
export CGO_ENABLED = 0
# Building, testing and vetting use the same flags, so that they share the build cache.
export GOFLAGS += -trimpath
GO ?= go
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
LDFLAGS = -s -w -X main.version=$(VERSION)
# Timeouts for tests that hang. The test targets pass -vet=off because `make check` runs vet.
FAST_TIMEOUT = 5m
HEAVY_TIMEOUT = 40m

.PHONY: help
help:
	@echo 'make build        bin/fathom and bin/fathom-sandbox'
	@echo 'make install      fathom, its man page and completions, in PREFIX (/usr/local) below DESTDIR'
	@echo 'make dist         tarballs, .deb and .rpm in dist/, with checksums'
	@echo 'make demo         open fathom on a sandbox cluster with sample workloads'
	@echo 'make test         all tests: unit tests, golden frames, the sandbox suite, the terminal suite'
	@echo 'make check        gofmt, vet, staticcheck'
	@echo 'make real-node    get kubelet, containerd, runc and busybox for `fathom-sandbox up --real-node`'
	@echo 'make proof        tests that take hours: random keys, third-party software, large clusters; run them before closing an issue'
	@echo 'make bench        Go benchmarks, then fathom with 50,000 and 150,000 pods and with 1,000,000 etcd keys'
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

# etcd's own client, in the sandbox's version; the benchmarks compare fathom with it.
.PHONY: bin/etcdctl
bin/etcdctl:
	@cd cmd/sandbox && $(GO) build -ldflags='-s -w' -o ../../$@ go.etcd.io/etcd/etcdctl/v3

# What `fathom-sandbox up --real-node` needs.
.PHONY: real-node
real-node:
	@.ci/real-node

.PHONY: demo
demo: build
	@.ci/demo

.PHONY: test
test: tools build unit sandbox-test integration

.PHONY: tools
tools:
	@.ci/tools

.PHONY: unit
unit:
	CGO_ENABLED=1 $(GO) test -vet=off -race -timeout $(FAST_TIMEOUT) $$($(GO) list ./... | grep -v ^fathom/test/)

.PHONY: sandbox-test
sandbox-test:
	cd cmd/sandbox && FATHOM_SANDBOX_TEST=1 $(GO) test -vet=off -timeout $(HEAVY_TIMEOUT) ./...

# One package at a time: each starts its own control planes, and running several at once distorts their timings.
.PHONY: integration
integration: build
	$(GO) test -vet=off -p 1 -count 1 -timeout $(HEAVY_TIMEOUT) ./test/...

# Tests that take too long for `make test`: those named TestProof*, with the build tag proof, and then `make bench`. SOAK is how long the test
# with random keys runs. A test that needs something this machine does not have is skipped, and says what is missing and how to get it.
SOAK ?= 1h

.PHONY: proof
proof: tools build bin/etcdctl
	-$(MAKE) real-node
	FATHOM_SOAK=$(SOAK) $(GO) test -tags integration,proof -run '^TestProof' -p 1 -count 1 -v -timeout 6h ./...
	$(MAKE) bench

.PHONY: check
check:
	@out=$$(gofmt -l $$(git ls-files '*.go')); [ -z "$$out" ] || { echo "not gofmt-clean:"; echo "$$out"; exit 1; }
	$(GO) vet ./...
	$(GO) vet -tags integration,proof ./...
	$(GO) vet -tags scale ./test/scale
	cd cmd/sandbox && $(GO) vet ./...
	$(GO) build -o bin/staticcheck honnef.co/go/tools/cmd/staticcheck
	bin/staticcheck -tags integration,proof ./...
	bin/staticcheck -tags scale ./test/scale
	cd cmd/sandbox && ../../bin/staticcheck ./...

# Runs the Go benchmarks, then measures fathom on large clusters (NODES/PODS) and compares it with a bare informer and kubectl; see
# docs/performance.md. SCALE= skips the clusters, KEYS= skips the etcd with many keys. On a busy machine the times mean little.
SCALE ?= 1000/50000 5000/150000
KEYS ?= 1000000

.PHONY: bench
bench: build bin/etcdctl
	$(GO) test -run '^$$' -bench . -benchmem ./...
	@failed=; for size in $(SCALE); do \
		$(GO) test -tags scale -run '^TestScale$$' -count 1 -v -timeout 60m ./test/scale -scale.nodes $${size%/*} -scale.pods $${size#*/} \
			-scale.json $(CURDIR)/bin/scale-$${size#*/}.json || failed="$$failed $$size"; \
	done; \
	$(GO) test -tags scale -run '^TestScaleKinds$$' -count 1 -v -timeout 30m ./test/scale || failed="$$failed kinds"; \
	for n in $(KEYS); do \
		$(GO) test -tags scale -run '^TestScaleKeys$$' -count 1 -v -timeout 30m ./test/scale -scale.keys $$n || failed="$$failed $$n-keys"; \
	done; [ -z "$$failed" ] || { echo "make bench: missed at$$failed"; exit 1; }

# Regenerates the table in docs/keys.md from the key map, and the schema of the configuration file.
.PHONY: keys
keys: bin/fathom
	@{ sed '/^|/,$$d' docs/keys.md; bin/fathom keys --config=; } >bin/keys.md && cp bin/keys.md docs/keys.md
	@bin/fathom config schema >docs/config.schema.json

.PHONY: screenshots
screenshots: build
	$(GO) test -tags integration -run IntegrationScreenshots -count 1 -timeout $(HEAVY_TIMEOUT) ./test/e2e -screenshots ../../docs/screenshots
