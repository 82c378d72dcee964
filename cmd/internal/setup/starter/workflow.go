package starter

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rift/internal/base/build"
	"rift/internal/base/cli/shell"
	"rift/internal/history/resultsdir"
)

const (
	workflowFile = ".github/workflows/rift.yml" // where GitHub looks for a workflow
	knownFile    = ".github/rift-known.txt"
)

const knownText = `# Failures that do not fail the job, one per line as the job's summary names them. For example:
# bug-c34ec7 Lost write after a power failure (log)
`

// workflowFiles returns the workflow that tests a system file, and its list of known findings.
func (p Plan) workflowFiles(system string) []File {
	doc := "tests " + system + " on each pull request and every night"
	if build.Package == "" {
		doc += "; write the URL of Rift's .deb into its line RIFT_PACKAGE"
	}
	return []File{
		{p.atTop(workflowFile), doc, p.workflow(system)},
		{p.atTop(knownFile), "the failures that do not fail the nightly job", knownText},
	}
}

// subdirectory returns the path of dir in its Git repository, or "" if it is not below the top.
func subdirectory(dir string) string {
	real, _ := filepath.Abs(dir) // without it, no repository is found
	real, _ = filepath.EvalSymlinks(real)
	for top, below := real, ""; top != filepath.Dir(top); top, below = filepath.Dir(top), path.Join(filepath.Base(top), below) {
		if _, err := os.Stat(filepath.Join(top, ".git")); err == nil {
			return below
		}
	}
	return ""
}

// atTop returns the path from the plan's directory to a file at the top of its repository.
func (p Plan) atTop(file string) string {
	relative, _ := filepath.Rel("/"+p.Subdirectory, "/"+file) // both are absolute
	return relative
}

// buildScript returns the commands that build the nodes' program and the client.
func (p Plan) buildScript() []string {
	if p.Field == "program" && p.Build == "" && strings.Contains(p.Value, "/") {
		return append([]string{fmt.Sprintf("test -e %s || make # or whatever builds the program", shell.Quote(p.Value))}, p.Builds()...)
	}
	if len(p.Builds()) == 0 {
		return []string{"true # add what your store needs; Rift itself builds Dockerfiles"}
	}
	return p.Builds()
}

// workflow returns the contents of the GitHub Actions workflow. Its results stay out of any
// directory named store that the project has, or gets later.
func (p Plan) workflow(system string) string {
	script, setUp := p.buildScript(), ""
	if slices.ContainsFunc(script, func(command string) bool { return strings.HasPrefix(command, "go ") }) {
		setUp = "      - uses: actions/setup-go@v7\n        with:\n          go-version: stable\n"
	}
	results := path.Join(p.Subdirectory, resultsdir.Fallback) // as actions name it
	return fmt.Sprintf(`# Soaks the store for three minutes on each pull request, and for 30 minutes each night.
# Each soak begins with the regression cases and the last night's findings.
# A pull request fails only on a violation that its base lacks.
# A night fails on any violation that %[3]s does not list.
# The nights take about 1,000 of the 2,000 minutes a month that a private repository gets for free.
name: rift

on:
  pull_request:
  workflow_dispatch:
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read

jobs:
  rift:
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    defaults:
      run:
        working-directory: %[6]s
    env:
      SOAK: soak-${{ github.run_id }}-${{ github.run_attempt }}
      SOAK_TIME: ${{ github.event_name == 'schedule' && '30m' || '3m' }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 2 # a pull request is a merge into its base
%[1]s      - name: Build
        run: |
          build() {
            %[5]s
          }
          (build)
          if [ "$GITHUB_EVENT_NAME" = pull_request ] && git cat-file -e HEAD^:./%[2]s; then
            git worktree add --force --detach "$RUNNER_TEMP/base" HEAD^
            cd "$RUNNER_TEMP/base/$(git rev-parse --show-prefix)"
            build
            echo BASE_SYSTEM="$PWD"/%[2]s >> "$GITHUB_ENV"
          fi
      - name: Install Rift
        env:
          # A pull request from a fork gets no variables or secrets, so the URL must be here.
          RIFT_PACKAGE: %[7]q
          RIFT_TOKEN: ${{ secrets.RIFT_TOKEN || '' }} # only for a private URL
        run: |
          curl -fsSL -o /tmp/rift.deb -H 'Accept: application/octet-stream' ${RIFT_TOKEN:+--oauth2-bearer "$RIFT_TOKEN"} \
            "${RIFT_PACKAGE:?write the URL of a .deb of Rift into this workflow}"
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends /tmp/rift.deb
          # Ubuntu allows user namespaces only with a profile.
          if [ "$(sysctl -n kernel.apparmor_restrict_unprivileged_userns 2>/dev/null)" = 1 ]; then
            echo "abi <abi/4.0>, profile rift-job \"$(realpath "$(command -v rift)")\" flags=(unconfined) { userns, }" | sudo apparmor_parser -r
          fi
      # The last night has left its findings there, and what its search has learned.
      - uses: actions/cache/restore@v5
        with:
          path: %[8]s
          key: rift-${{ env.SOAK }}
          restore-keys: rift-
      - name: Soak
        run: |
          mkdir -p %[4]s/last
          rift soak %[2]s ${BASE_SYSTEM:+"--base=$BASE_SYSTEM"} --name "$SOAK" --time "$SOAK_TIME" --known %[3]s --disk-budget 150MB --store %[4]s
      - name: Summary
        if: always()
        run: |
          [ -e "%[4]s/$SOAK/soak.md" ] || exit 0 # an earlier step has failed
          cat "%[4]s/$SOAK/soak.md" >> "$GITHUB_STEP_SUMMARY"
          cp "%[4]s/$SOAK"/*.json %[4]s/last/
      - uses: actions/cache/save@v5
        if: always() && github.event_name == 'schedule'
        with:
          path: %[8]s
          key: rift-${{ env.SOAK }}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: rift
          path: %[9]s
          retention-days: 3
          if-no-files-found: ignore
`, setUp, shell.Quote(system), p.atTop(knownFile), resultsdir.Fallback, strings.Join(script, "\n            "),
		scalar(cmp.Or(p.Subdirectory, ".")), build.Package, scalar(results+"/last"), scalar(results+"/${{ env.SOAK }}"))
}
