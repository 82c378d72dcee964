# A night of random tests, generated from one seed: docs/guides/soak.md. The artifact opens without a network: soak.html, with the runs' reports beside it.
name: soak

on:
  schedule:
    - cron: "0 22 * * *"
  workflow_dispatch:
    inputs:
      time:
        description: After which no further run begins
        default: 5h

permissions:
  contents: read

concurrency: soak

jobs:
  soak:
    runs-on: ubuntu-latest
    timeout-minutes: 350 # a job may take six hours
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: make build
      - name: Soak
        env:
          SOAK_TIME: ${{ inputs.time || '5h' }}
        # Each run leaves out the faults that the runner does not support.
        run: sudo bin/rift soak --name night --time "$SOAK_TIME" --disk-budget 5GB
      - name: Summary
        if: always()
        run: cat store/night/soak.md >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: soak
          path: store/night
          if-no-files-found: ignore
