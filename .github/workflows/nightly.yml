# Every night on Linux: the tests that .ci/run leaves out, and the properties with more examples.
name: nightly

on:
  schedule:
    - cron: "23 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        python: ["3.14", "3.15"]
    container:
      # Debian as root, which .ci/equipped needs.
      image: python:${{ matrix.python }}-bookworm
      # bubblewrap creates namespaces and mounts, and the sandboxes' tests leave orphans to reap.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Let root use the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/equipped make nightly
