# Runs parts of `./check --long`, each on a machine of its own: every week, by hand, or for the release workflow.
name: Long checks

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
  workflow_call:
    inputs:
      parts:
        description: A JSON list of parts
        type: string
        required: true

permissions:
  contents: read

jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        # All parts but bench, whose figures mean nothing on a shared machine.
        part: >-
          ${{ fromJSON(inputs.parts || '["sim", "explore", "kill", "cluster", "soak", "differential", "systems", "migration",
          "containers", "kubernetes", "hosts", "library", "package", "portable", "playground", "hostile", "fuzz", "sanitize", "threads",
          "recovery", "crash", "undo", "headers", "analyze", "upgrade",
          "mutants:1/8", "mutants:2/8", "mutants:3/8", "mutants:4/8", "mutants:5/8", "mutants:6/8", "mutants:7/8", "mutants:8/8"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      # The tests mount file systems, create namespaces, and keep data in /dev/shm.
      options: --privileged --init --shm-size=4g
    env:
      QUORATE_FUZZ_SECONDS: 300 # All targets must fit into the job's six hours.
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --system --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: tools/toolchain.sh /opt/toolchain
      - run: ./check --long "$PART"
        env:
          PART: ${{ matrix.part }}
