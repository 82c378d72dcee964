# Publishes the packages of a tag such as v1.2.0. Their `rift init` writes workflows that install the same .deb.
name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: write

jobs:
  test:
    uses: ./.github/workflows/test.yml

  chaos:
    uses: ./.github/workflows/chaos.yml

  release:
    needs: [test, chaos]
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: make package VERSION="${GITHUB_REF_NAME#v}" DOWNLOADS="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME"
      - name: Try the package
        run: |
          sudo apt-get install -y ./bin/packages/rift_*_amd64.deb
          rift sim --seed 1 --time 5s
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes bin/packages/*.deb bin/packages/*.tar.gz
