name: Proofs

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  groups:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.read.outputs.names }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: read
        run: echo "names=$(awk '!/^#/ { print $1 }' test/proof/groups.txt | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

  proof:
    needs: groups
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        group: ${{ fromJSON(needs.groups.outputs.names) }}
    env:
      GROUP: ${{ matrix.group }}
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
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/tools && sudo apt-get update -qq
      - name: Run the group as root, which real nodes need
        run: sudo --preserve-env env "PATH=$PATH" FATHOM_SOAK=15m make proof "PROOF=$GROUP"
      - name: Fail if a proof was skipped
        run: if grep -B1 -e '--- SKIP' bin/proof-*.log; then exit 1; fi
