# Tests, builds and publishes the release for a tag. ../CONTRIBUTING.md lists the required secrets
# and variables. This workflow passes actionlint, but has not been run on GitHub yet.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  # This job has the signing keys but no write access. The next job has write access but no keys.
  build:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # ci.yml explains the container and its environment.
    container:
      image: buildpack-deps:trixie-scm
      options: --privileged
    env:
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: '*'
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # the release notes come from the commits since the last tag
          persist-credentials: false
      - run: tests/plain-build --syntax-only bookworm g++  # the oldest supported compiler
      - run: .github/build-release "$GITHUB_REF_NAME"
        env:
          IMAGE_KEY: ${{ secrets.IMAGE_KEY }}
          IMAGE_CRT: ${{ secrets.IMAGE_CRT }}
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
          RELEASE_PUB: ${{ secrets.RELEASE_PUB }}
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: mkosi.output/release/
          if-no-files-found: error

  # GitHub's runner image includes gh and skopeo.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: mkosi.output/release/
      - run: image/publish "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
          CONTAINER_REGISTRY: ${{ vars.CONTAINER_REGISTRY }}
          REGISTRY_USER: ${{ github.actor }}
          REGISTRY_PASSWORD: ${{ github.token }}
