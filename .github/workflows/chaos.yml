# Runs `make chaos` for each pull request and release. The verdict decides the job, and the summary explains it.
name: chaos

on:
  pull_request:
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  chaos:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: make build
      # Faults need root: network namespaces, firewall rules, other processes' clocks. Those that the runner cannot do are left out.
      - name: Chaos
        run: |
          faults=$(sudo env "PATH=$PATH" "GITHUB_STEP_SUMMARY=$GITHUB_STEP_SUMMARY" .github/faults kill partition pause clock)
          sudo env "PATH=$PATH" "GOCACHE=$(go env GOCACHE)" "GOPATH=$(go env GOPATH)" make chaos CHAOS_NEMESIS="${faults/kill/kill:leader}"
      - name: Summary
        if: always()
        run: |
          # If the run on real nodes has failed, there is only its own report.
          cat store/chaos/soak.md >> "$GITHUB_STEP_SUMMARY" ||
            bin/rift report store/latest --format markdown >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: chaos
          path: store/chaos
          retention-days: 3
          if-no-files-found: ignore
