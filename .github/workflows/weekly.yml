# Runs the tests that are too long for each change. CONTRIBUTING.md says what each target checks.
name: weekly

on:
  schedule:
    - cron: "0 4 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    runs-on: ubuntu-24.04
    timeout-minutes: 350 # a job may take six hours
    strategy:
      fail-fast: false
      matrix:
        target: [test-all, race, bugs, mistakes, shortcuts, mutants, races, verdicts, ids, fixes, changes, isolation, suites, sequences, fuzz, kubernetes-test]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0 && sudo apt-get update
      - run: sudo apt-get install -y nftables musl-tools gdb python3-pytest python3-boto3 default-jdk-headless
      # Faults on real nodes need root.
      - run: sudo env "PATH=$PATH" make ${{ matrix.target }} FUZZ_TIME=1m
