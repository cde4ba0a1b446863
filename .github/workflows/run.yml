# One call of tests/run on Debian 12. The other workflows call this one.
name: Run tests

on:
  workflow_call:
    inputs:
      options:
        description: Options of tests/run
        type: string
        default: ""
      minutes:
        description: Time limit. GitHub stops a job after 360 minutes.
        type: number
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    container:
      image: debian:12
      # The tests create network namespaces, packet filters and mounts. They also kill servers, whose children an init process must reap.
      options: --privileged --init --shm-size 2g
    env:
      CI: "true"
    steps:
      # Without git, the checkout would be an archive without history.
      - name: Install git
        run: |
          apt-get -q update
          apt-get -q -y install --no-install-recommends ca-certificates git
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # lint and the upgrade tests read earlier commits
          persist-credentials: false
      # For the toolchain, and the other programs that Debian does not have.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          generate-run-shell: false
      - name: Install the toolchain
        run: packaging/install-toolchain
      # Sanitizers can crash with 32 bits of address randomization.
      - name: Limit address randomization
        run: echo 28 > /proc/sys/vm/mmap_rnd_bits
      - name: Run the tests
        env:
          OPTIONS: ${{ inputs.options }}
        shell: bash
        run: |
          read -ra options <<<"$OPTIONS"
          ./tests/run "${options[@]}"
      - name: Name the logs
        if: failure()
        id: logs
        env:
          OPTIONS: ${{ inputs.options }}
        run: echo "name=logs-$GITHUB_RUN_ATTEMPT$OPTIONS" | tr ' /' '--' >> "$GITHUB_OUTPUT"
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: ${{ steps.logs.outputs.name }}
          path: .cache/logs
          include-hidden-files: true
          retention-days: 14
