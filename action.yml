name: hermes hunt
description: Searches a replicated system for consistency bugs. It needs a Linux runner, and adds Node 26 to the PATH.
inputs:
  flags:
    description: The flags of hermes hunt. Quotes group words, but nothing is expanded.
    required: true
  for:
    description: The time budget.
    default: 20m
  artifact:
    description: The name under which the failing runs are uploaded.
    default: hermes-hunt
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v7
      with:
        node-version: 26
        package-manager-cache: false
    - name: Build hermes
      shell: bash
      working-directory: ${{ github.action_path }}
      run: npm ci --include=dev
    # Ubuntu 24.04 denies unprivileged users the namespaces that partitions need. A self-hosted machine outlives the job,
    # so it keeps that protection, and hermes reports any fault that it cannot inject there.
    - name: Allow user namespaces
      if: runner.environment == 'github-hosted' && runner.os == 'Linux'
      shell: bash
      run: sudo -n sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0 || echo '::warning::hermes may be unable to inject partitions'
    - name: Hunt
      id: hunt
      shell: bash
      env:
        FLAGS: ${{ inputs.flags }}
        BUDGET: ${{ inputs.for }}
        STORE: ${{ runner.temp }}/${{ inputs.artifact }}
      run: |
        words=$(xargs printf '%s\n' <<<"$FLAGS")
        mapfile -t flags < <(printf %s "$words")
        echo '```' >>"$GITHUB_STEP_SUMMARY"
        node "$GITHUB_ACTION_PATH/bin/run.js" hunt "${flags[@]}" --for "$BUDGET" --store "$STORE" |
          tee -a "$GITHUB_STEP_SUMMARY"
    - if: failure()
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: |
          ${{ runner.temp }}/${{ inputs.artifact }}
          !${{ runner.temp }}/${{ inputs.artifact }}/**/latest
