name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  linux:
    name: ${{ matrix.step }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60 # without a cache, Kubernetes is compiled first
    strategy:
      fail-fast: false
      matrix:
        step: [check, test, sweeps, race, sandbox-suite]
    env:
      STEP: ${{ matrix.step }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache: false # all steps would share one key, although they compile different things
      - uses: actions/cache@v4
        with:
          key: go-${{ matrix.step }}-${{ hashFiles('go.mod', 'go.sum', 'cmd/sandbox/go.sum', 'Makefile') }}
          path: |
            ~/go/pkg/mod
            ~/.cache/go-build
            ~/.cache/staticcheck
      - run: .ci/run "$STEP"

  macos:
    runs-on: macos-15
    timeout-minutes: 30
    env:
      CGO_ENABLED: "0"
      GOFLAGS: -trimpath -gcflags=all=-dwarf=false
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: make bin/fathom
      - name: The terminal, and the tutorial on --demo
        run: go test -vet=off -count 1 ./ui/term ./test/cluster
