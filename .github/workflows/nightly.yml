# Every night, all slices of the long tests run with a new seed, and so do the deployment tests.
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      commands: ${{ steps.list.outputs.commands }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          commands=$(.ci/run list | jq -Rnc '[inputs | ".ci/run long \(.)"] + [".ci/deploy"]')
          echo "commands=$commands" >>"$GITHUB_OUTPUT"

  long:
    name: ${{ matrix.command }}
    needs: list
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.list.outputs.commands) }}
    # The scripts need Debian and root, and the fault tests create network namespaces and mounts.
    container:
      image: node:26-bookworm
      options: --privileged --init
    env:
      CHAOS_SEED: ${{ github.run_number }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases.
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - if: matrix.command == '.ci/deploy'
        uses: actions/setup-go@v5
        with:
          go-version: stable
          cache: false
      - if: matrix.command == '.ci/deploy'
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends python3-pip
      - run: ${{ matrix.command }}
