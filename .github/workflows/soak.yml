# A night of random tests, generated from one seed: docs/guides/soak.md. The artifact opens without a network: soak.html, with the runs' reports beside it.
# It takes 9,000 minutes a month, and up to 5 GB for each artifact. Both are free only in a public repository.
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
    runs-on: ubuntu-24.04
    timeout-minutes: 350 # a job may take six hours
    steps:
      - uses: actions/checkout@v7
      # Each run leaves out the faults that the runner does not support.
      - uses: ./.github/actions/soak
        with:
          system: reference
          time: ${{ inputs.time || '5h' }}
          flags: --disk-budget 5GB
          retention-days: 14
