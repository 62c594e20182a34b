# Runs .ci/run as root on Debian 12, whose packages the system tests install, with the foreign clients' toolchains.
name: Run
on:
  workflow_call:
    inputs:
      arguments:
        type: string
        required: true
      minutes:
        type: number
        required: true
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.minutes }}
    container:
      image: node:26-bookworm
      options: --init --cap-add SYS_ADMIN --cap-add NET_ADMIN --security-opt apparmor=unconfined
    steps:
      - uses: actions/checkout@v7
        with:
          # `npm run check -- released` builds the released commits.
          fetch-depth: 0
      - run: |
          git config --global --add safe.directory '*'
          apt-get update -q
          apt-get install -y -q --no-install-recommends iproute2
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          cache: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # Debian's versions of these are too old. conda-forge's Maven is too, so it only fetches the newer one.
      - run: |
          micromamba create -y -p /opt/toolchain -c conda-forge openjdk=25 maven python=3.15
          cd /tmp
          PATH=/opt/toolchain/bin:$PATH mvn -q -B dependency:unpack -DoutputDirectory=/opt \
            -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin
          printf '%s\n' /opt/toolchain/bin /opt/apache-maven-3.10.3/bin >> "$GITHUB_PATH"
      - run: .ci/run ${{ inputs.arguments }}
        env:
          CI_BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
