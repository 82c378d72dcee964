# A search in parts on GitHub Actions: copy this file to .github/workflows. See docs/guides/machines.md.
name: search

on:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with: {go-version-file: go.mod}
      - run: make build
      - uses: actions/upload-artifact@v7
        with: {name: rift, path: bin/rift, overwrite: true}

  part:
    needs: build
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]
    steps:
      - uses: actions/download-artifact@v7
        with: {name: rift, path: bin}
      - name: Search
        env:
          PART: ${{ matrix.part }}/${{ strategy.job-total }}
        run: chmod +x bin/* && bin/rift sim --seeds 1..10000 --part "$PART" --jobs 2
      - uses: actions/upload-artifact@v7
        if: always()
        with: {name: "part-${{ matrix.part }}", path: store, overwrite: true}

  merge:
    needs: [build, part]
    if: ${{ !cancelled() && needs.build.result == 'success' }}
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/download-artifact@v7
        with: {name: rift, path: bin}
      - uses: actions/download-artifact@v7
        with: {pattern: part-*, path: parts}
      - run: chmod +x bin/* && bin/rift merge parts
      - name: Summary
        if: always()
        run: sed 's/^/    /' store/*/search.txt >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v7
        if: always()
        with: {name: store, path: "store\n!store/latest", overwrite: true}
