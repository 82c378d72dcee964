# Runs the linters and the quick tests, as an ordinary user. A release waits for both.
name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: make lint

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      # The simulation needs user namespaces, and `make test` downloads etcd and Redis.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0 && sudo apt-get update
      - run: make test
