# A tag such as v0.8.0 builds the files of a release, signs them, and attaches them to a draft. A manual run only builds them.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

env:
  TAG: ${{ github.event_name == 'push' && github.ref_name || '' }}

jobs:
  tests:
    uses: ./.github/workflows/long.yml
    with:
      parts: '["upgrade", "package", "portable"]'

  # The tarballs are made of Debian 12's libraries, each on its own processor.
  on-debian:
    runs-on: ${{ matrix.part == 'arm64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    timeout-minutes: 60
    container: debian:12
    strategy:
      matrix:
        part: [package, arm64, playground]
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: git config --system --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: tools/toolchain.sh /opt/toolchain
      - run: tools/setup.sh package
      - run: packaging/build-release --tag "$TAG" ${{ matrix.part }}
      - run: build/portable-aarch64/quorate sim --program replica --seeds 1..20 --seconds 5
        if: matrix.part == 'arm64'
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.part }}
          path: build/dist/
          if-no-files-found: error

  # The runners have Docker, and that for x86-64 has Helm.
  on-runner:
    strategy:
      matrix:
        include:
          - {runner: ubuntu-24.04, parts: chart image}
          - {runner: ubuntu-24.04-arm, parts: image}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: packaging/build-release --tag "$TAG" ${{ matrix.parts }}
      - uses: actions/upload-artifact@v7
        with:
          name: on-${{ matrix.runner }}
          path: build/dist/
          if-no-files-found: error

  draft:
    if: github.event_name == 'push'
    needs: [tests, on-debian, on-runner]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      id-token: write # For the certificate that signs the attestation
      attestations: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          path: build/dist
          merge-multiple: true
      - run: packaging/build-release --tag "$TAG" notes checksums
      # One attestation names the checksum of every file, including the bills of materials.
      - uses: actions/attest@v4
        id: attest
        with:
          subject-checksums: build/dist/SHA256SUMS
      # With this copy, users can verify a file without logging in to GitHub.
      - run: cp "$BUNDLE" "build/dist/quorate-${TAG#v}.sigstore.json"
        env:
          BUNDLE: ${{ steps.attest.outputs.bundle-path }}
      - run: gh release create "$TAG" --draft --verify-tag --title "Quorate ${TAG#v}" --notes-file build/dist/NOTES.md build/dist/*quorate* build/dist/SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
