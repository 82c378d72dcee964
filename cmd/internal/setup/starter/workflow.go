package starter

import (
	"fmt"
	"slices"
	"strings"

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
	return []File{
		{workflowFile, "tests " + system + " on each pull request and every night; set the repository variable RIFT_PACKAGE to the URL of Rift's .deb", p.workflow(system)},
		{knownFile, "the failures that do not fail the nightly job", knownText},
	}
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
	build, setUp := p.buildScript(), ""
	if slices.ContainsFunc(build, func(command string) bool { return strings.HasPrefix(command, "go ") }) {
		setUp = "      - uses: actions/setup-go@v7\n        with:\n          go-version: stable\n"
	}
	return fmt.Sprintf(`# Soaks the store for three minutes on each pull request, and for two hours each night.
# Each soak begins with the regression cases and the last night's findings.
# A pull request fails only on a violation that its base lacks.
# A night fails on any violation that %[3]s does not list.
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
    timeout-minutes: 150
    env:
      SOAK: soak-${{ github.run_id }}-${{ github.run_attempt }}
      SOAK_TIME: ${{ github.event_name == 'schedule' && '2h' || '3m' }}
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
          if [ "$GITHUB_EVENT_NAME" = pull_request ] && git cat-file -e HEAD^:%[2]s; then
            git worktree add --force --detach "$RUNNER_TEMP/base" HEAD^
            cd "$RUNNER_TEMP/base"
            build
            echo BASE_SYSTEM="$PWD"/%[2]s >> "$GITHUB_ENV"
          fi
      - name: Install Rift
        env:
          RIFT_PACKAGE: ${{ vars.RIFT_PACKAGE }}
        run: |
          curl -fsSL -o /tmp/rift.deb "${RIFT_PACKAGE:?set this repository variable to the URL of a .deb of Rift}"
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends /tmp/rift.deb
          # Ubuntu allows user namespaces only with a profile.
          if [ "$(sysctl -n kernel.apparmor_restrict_unprivileged_userns 2>/dev/null)" = 1 ]; then
            echo "abi <abi/4.0>, profile rift-job \"$(realpath "$(command -v rift)")\" flags=(unconfined) { userns, }" | sudo apparmor_parser -r
          fi
      # The last night has left its findings there, and what its search has learned.
      - uses: actions/cache/restore@v5
        with:
          path: %[4]s/last
          key: rift-${{ env.SOAK }}
          restore-keys: rift-
      - name: Soak
        run: |
          mkdir -p %[4]s/last
          rift soak %[2]s ${BASE_SYSTEM:+"--base=$BASE_SYSTEM"} --name "$SOAK" --time "$SOAK_TIME" --known %[3]s --disk-budget 2GB --store %[4]s
      - name: Summary
        if: always()
        run: |
          cat "%[4]s/$SOAK/soak.md" >> "$GITHUB_STEP_SUMMARY"
          cp "%[4]s/$SOAK"/*.json %[4]s/last/
      - uses: actions/cache/save@v5
        if: always() && github.event_name == 'schedule'
        with:
          path: %[4]s/last
          key: rift-${{ env.SOAK }}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: rift
          path: %[4]s/${{ env.SOAK }}
          if-no-files-found: ignore
`, setUp, shell.Quote(system), knownFile, resultsdir.Fallback, strings.Join(build, "\n            "))
}
