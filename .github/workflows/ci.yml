# Runs .ci/run. This workflow passes actionlint, but has not been run on GitHub yet.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # image/workshop needs root, mounts and Debian's apt sources. This image is Debian 13 with Git.
    container:
      image: buildpack-deps:trixie-scm
      options: --privileged
    env:
      # The checkout belongs to the runner's user, but the container runs as root.
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: '*'
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # clang-tidy checks the changes since the last release
          persist-credentials: false
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-logs
          path: build/test-logs/
