name: CI
on:
  push:
    branches: [main]
  pull_request:
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
permissions:
  contents: read
env:
  # The checkout belongs to another user than the container's.
  GIT_CONFIG_COUNT: "1"
  GIT_CONFIG_KEY_0: safe.directory
  GIT_CONFIG_VALUE_0: "*"
jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        command: [lint, test]
    timeout-minutes: 90
    runs-on: ubuntu-latest
    container:
      image: buildpack-deps:bookworm-scm # Debian 12 with Git
      options: --init --privileged # The tests create namespaces and mounts.
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The linter and the compatibility tests read the released commits.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/ccache
            ~/.cache/chasqui
          key: ${{ matrix.command }}-${{ github.sha }}
          restore-keys: ${{ matrix.command }}-
      - run: ./dev ${{ matrix.command }}
