name: Soak a store or a command with Rift
description: Runs random fault injection tests on a store or a command, and fails on any violation that is not listed as known.

inputs:
  system:
    description: A system file such as kv.yaml, or a name from `rift list`. Build the store's program in an earlier step. `reference` stands for all deployments of Rift's own node.
    default: ""
  base:
    description: For a pull request, the program, image or system file of its base. Only what the change has caused then fails the job.
    default: ""
  command:
    description: A command to test instead of a system, such as `go test ./...`. Quote its words as for a shell.
    default: ""
  check:
    description: With command, a script that must succeed after any crash of it.
    default: ""
  time:
    description: The time after which no further run begins.
    default: 3m
  known:
    description: A file that lists the failures that do not fail the job.
    default: ""
  flags:
    description: More flags for `rift soak`, separated by spaces.
    default: --disk-budget 150MB
  package:
    description: The URL of Rift's .deb. Without it, the action builds Rift from its own source, and caches that build.
    default: ""
  token:
    description: A bearer token for that URL, if it is private. A pull request from a fork gets no secrets.
    default: ""
  retention-days:
    description: For how many days the artifact is kept.
    default: "3"
  name:
    description: The name of the artifact and the cache. It must differ between the soaks of a workflow.
    default: rift

runs:
  using: composite
  steps:
    - name: Identify Rift's source
      id: source
      if: inputs.package == ''
      shell: bash
      run: |
        cd "$GITHUB_ACTION_PATH/../../.."
        sum=$(find . \( -name .git -o -path ./bin \) -prune -o -type f -print0 | sort -z | xargs -0 sha256sum | sha256sum)
        echo "key=rift-build-$RUNNER_ARCH-${sum%% *}" >> "$GITHUB_OUTPUT"
    - uses: actions/cache/restore@v5
      id: built
      if: inputs.package == ''
      with:
        path: ${{ runner.temp }}/rift-build
        key: ${{ steps.source.outputs.key }}
    - name: Install Rift
      shell: bash
      env:
        PACKAGE: ${{ inputs.package }}
        TOKEN: ${{ inputs.token }}
      run: |
        sudo apt-get update # systems with Debian packages need current lists, too
        if [ -n "$PACKAGE" ]; then
          curl -fsSL -o "$RUNNER_TEMP/rift.deb" -H 'Accept: application/octet-stream' ${TOKEN:+--oauth2-bearer "$TOKEN"} "$PACKAGE"
          sudo apt-get install -y --no-install-recommends "$RUNNER_TEMP/rift.deb"
          exit
        fi
        built=$RUNNER_TEMP/rift-build
        if [ ! -x "$built/bin/rift" ]; then
          # This Go is private to the step. The job's own toolchain, settings and caches stay as they are.
          source=$GITHUB_ACTION_PATH/../../.. private=$RUNNER_TEMP/rift-go
          mkdir -p "$private"
          curl -fsSL "https://dl.google.com/go/go$(sed -n 's/^go //p' "$source/go.mod").linux-$(dpkg --print-architecture).tar.gz" |
            tar -xz -C "$private"
          unset GOROOT GOOS GOARCH GOAMD64 GOEXPERIMENT GO111MODULE GOMODCACHE GOCACHEPROG
          PATH=$private/go/bin:$PATH GOENV=off GOWORK=off GOTOOLCHAIN=local GOFLAGS=-modcacherw GOPATH=$private/path GOCACHE=$private/cache \
            make -C "$source" install PREFIX="$built"
        fi
        sudo cp -R "$built/bin" "$built/lib" /usr/local/
    - uses: actions/cache/save@v5
      if: inputs.package == '' && steps.built.outputs.cache-hit != 'true'
      with:
        path: ${{ runner.temp }}/rift-build
        key: ${{ steps.source.outputs.key }}
    # Rift runs as the job's user, for whom Ubuntu allows user namespaces only with a profile.
    - name: Allow user namespaces
      shell: bash
      run: |
        if [ "$(sysctl -n kernel.apparmor_restrict_unprivileged_userns 2>/dev/null)" = 1 ]; then
          echo "abi <abi/4.0>, profile rift-action \"$(realpath "$(command -v rift)")\" flags=(unconfined) { userns, }" |
            sudo apparmor_parser -r
        fi
    - name: Choose the results directory
      id: results
      shell: bash
      run: |
        dir=store
        [ ! -e store ] || [ -f store/last/soak.json ] || [ -L store/latest ] || dir=rift-store # store is the project's own
        echo "dir=$dir" | tee -a "$GITHUB_OUTPUT"
    # The last night has left its findings there, and what its search has learned.
    - uses: actions/cache/restore@v5
      with:
        path: ${{ steps.results.outputs.dir }}/last
        key: ${{ inputs.name }}-soak-${{ github.run_id }}-${{ github.run_attempt }}
        restore-keys: ${{ inputs.name }}-soak-
    - name: Soak
      shell: bash
      env:
        RESULTS_DIR: ${{ steps.results.outputs.dir }}
        SOAK: ${{ inputs.name }}-${{ github.run_id }}-${{ github.run_attempt }}
        SYSTEM: ${{ inputs.system }}
        COMMAND: ${{ inputs.command }}
        CHECK: ${{ inputs.check }}
        SOAK_TIME: ${{ inputs.time }}
        BASE_SYSTEM: ${{ inputs.base }}
        KNOWN: ${{ inputs.known }}
        FLAGS: ${{ inputs.flags }}
      run: |
        export -n RESULTS_DIR SOAK SYSTEM COMMAND CHECK SOAK_TIME BASE_SYSTEM KNOWN FLAGS # a Makefile may use such names
        mkdir -p "$RESULTS_DIR/last"
        read -ra flags <<<"$FLAGS"
        [ -z "$BASE_SYSTEM" ] || flags+=(--base "$BASE_SYSTEM")
        [ -z "$KNOWN" ] || flags+=(--known "$KNOWN")
        [ -z "$CHECK" ] || flags+=(--check "$CHECK")
        [ -n "$SYSTEM" ] || eval "flags+=(-- ${COMMAND:?set system or command})"
        [ "$SYSTEM" != reference ] || SYSTEM=
        rift soak ${SYSTEM:+"$SYSTEM"} --store "$RESULTS_DIR" --name "$SOAK" --time "$SOAK_TIME" "${flags[@]}"
    - name: Summary
      if: always()
      shell: bash
      env:
        RESULTS_DIR: ${{ steps.results.outputs.dir }}
        SOAK: ${{ inputs.name }}-${{ github.run_id }}-${{ github.run_attempt }}
      run: |
        [ -e "$RESULTS_DIR/$SOAK/soak.md" ] || exit 0 # an earlier step has failed
        cat "$RESULTS_DIR/$SOAK/soak.md" >> "$GITHUB_STEP_SUMMARY"
        cp "$RESULTS_DIR/$SOAK"/*.json "$RESULTS_DIR/last/"
    - if: always() && github.event_name == 'schedule'
      uses: actions/cache/save@v5
      with:
        path: ${{ steps.results.outputs.dir }}/last
        key: ${{ inputs.name }}-soak-${{ github.run_id }}-${{ github.run_attempt }}
    - if: always()
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.name }}
        path: ${{ steps.results.outputs.dir }}/${{ inputs.name }}-${{ github.run_id }}-${{ github.run_attempt }}
        retention-days: ${{ inputs.retention-days }}
        if-no-files-found: ignore
