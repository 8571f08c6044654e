name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  # The checkout belongs to another user than the container's.
  GIT_CONFIG_COUNT: "1"
  GIT_CONFIG_KEY_0: safe.directory
  GIT_CONFIG_VALUE_0: "*"
jobs:
  nightly:
    strategy:
      fail-fast: false
      matrix:
        # One job for all steps would exceed the service's limit of six hours. ci/checks/workflows checks that none is missing.
        steps:
          - tests
          - regressions canaries marks answers bench
          - mutants
          - released
          - corruption restores backup_growth backup_bucket
          - firefox lemonldap random_page chaos properties slow_tests
          - seeds growth
          - pairs races
          - lint fuzz
          - package
          - systemd
          - release dockerfile
          - debian_12
          - debian_13
          - dev_commands
    timeout-minutes: 355
    runs-on: ubuntu-latest
    container:
      image: buildpack-deps:trixie-scm # Debian 13 with Git
      options: --init --privileged # The tests create namespaces and mounts.
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The linter and the compatibility tests read the released commits.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: ./dev nightly ${{ matrix.steps }}
