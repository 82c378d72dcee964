name: Soak a store or a command with Rift
description: Runs random fault injection tests on a store or a command, and fails on any violation that is not listed as known.

inputs:
  system:
    description: A system file such as kv.yaml, or a name from `rift list`. Build the store's program in an earlier step.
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
    default: --disk-budget 2GB
  package:
    description: The URL of Rift's .deb. Without it, the action builds Rift from its own source.
    default: ""
  name:
    description: The name of the artifact and the cache. It must differ between the soaks of a workflow.
    default: rift

runs:
  using: composite
  steps:
    - if: inputs.package == ''
      uses: actions/setup-go@v7
      with:
        go-version-file: ${{ github.action_path }}/../../../go.mod
        cache: false
    - name: Install Rift
      shell: bash
      env:
        PACKAGE: ${{ inputs.package }}
      run: |
        sudo apt-get update # systems with Debian packages need current lists, too
        if [ -n "$PACKAGE" ]; then
          curl -fsSL -o "$RUNNER_TEMP/rift.deb" "$PACKAGE"
          sudo apt-get install -y --no-install-recommends "$RUNNER_TEMP/rift.deb"
        else
          make -C "$GITHUB_ACTION_PATH/../../.." build stores
          sudo env PATH=/usr/bin:/bin make -C "$GITHUB_ACTION_PATH/../../.." install GO=none
        fi
    # The last soak's record tells Rift which failures are new.
    - uses: actions/cache/restore@v5
      with:
        path: store/last/soak.json
        key: ${{ inputs.name }}-soak-${{ github.run_id }}-${{ github.run_attempt }}
        restore-keys: ${{ inputs.name }}-soak-
    - name: Soak
      shell: bash
      env:
        SOAK: ${{ inputs.name }}-${{ github.run_id }}-${{ github.run_attempt }}
        SYSTEM: ${{ inputs.system }}
        COMMAND: ${{ inputs.command }}
        CHECK: ${{ inputs.check }}
        SOAK_TIME: ${{ inputs.time }}
        KNOWN: ${{ inputs.known }}
        FLAGS: ${{ inputs.flags }}
      run: |
        mkdir -p store/last ~/.cache # or root would own them
        read -ra flags <<<"$FLAGS"
        [ -z "$KNOWN" ] || flags+=(--known "$KNOWN")
        [ -z "$CHECK" ] || flags+=(--check "$CHECK")
        [ -n "$SYSTEM" ] || eval "flags+=(-- ${COMMAND:?set system or command})"
        # sudo drops the job's variables; even with -E it drops PATH, PYTHONPATH and LD_LIBRARY_PATH.
        export -p | sudo bash -c 'eval "$(cat)"; exec "$@"' bash \
          rift soak ${SYSTEM:+"$SYSTEM"} --name "$SOAK" --time "$SOAK_TIME" "${flags[@]}"
    - name: Summary
      if: always()
      shell: bash
      env:
        SOAK: ${{ inputs.name }}-${{ github.run_id }}-${{ github.run_attempt }}
      run: |
        cat "store/$SOAK/soak.md" >> "$GITHUB_STEP_SUMMARY"
        cp "store/$SOAK/soak.json" store/last/
    - if: always() && github.event_name == 'schedule'
      uses: actions/cache/save@v5
      with:
        path: store/last/soak.json
        key: ${{ inputs.name }}-soak-${{ github.run_id }}-${{ github.run_attempt }}
    - if: always()
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.name }}
        path: store/${{ inputs.name }}-${{ github.run_id }}-${{ github.run_attempt }}
        if-no-files-found: ignore
