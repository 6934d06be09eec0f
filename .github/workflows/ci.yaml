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
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90 # without a cache, Kubernetes is compiled first
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache-dependency-path: |
            go.sum
            cmd/sandbox/go.sum
      - run: .ci/run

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
        run: go test -vet=off -count 1 ./ui/term ./test/e2e
