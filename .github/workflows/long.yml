# Runs every case of every suite once a week, where CI draws only one case of each group. This
# workflow has not been run on GitHub yet.
name: Long tests

on:
  schedule:
    - cron: '17 2 * * 0'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    # GitHub ends a job after six hours, so each suite has its own.
    strategy:
      fail-fast: false
      matrix:
        suite: [unit, fuzz, torture, peers, symptoms, runbooks, lives, outages, disk, terminal, boot,
                release, stores, clouds, hosts, kubernetes, kubelet]
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    # ci.yml explains the container and its environment.
    container:
      image: buildpack-deps:trixie-scm
      options: --privileged
    env:
      ETCD_RESCUE_REQUIRE_PRIVILEGES: 1
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: '*'
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # the release suite writes release notes from the history
          persist-credentials: false
      - if: matrix.suite == 'kubelet'
        uses: mamba-org/setup-micromamba@v2
      - run: tests/run --long ${{ matrix.suite }}
      - if: matrix.suite == 'unit'
        run: tests/plain-build
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-logs-${{ matrix.suite }}
          path: build/test-logs/
