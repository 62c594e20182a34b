# The stages of .ci/run, side by side, and the README's test command on the other systems and the oldest Node.js.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  stage:
    strategy:
      fail-fast: false
      matrix:
        stage: [source, test, seeded, kills, released, system, long]
    uses: ./.github/workflows/run.yml
    with:
      arguments: ${{ matrix.stage }}
      minutes: 35
  other-systems:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { system: macos-latest, node: "26" }
          - { system: windows-latest, node: "26" }
          - { system: ubuntu-latest, node: "20.19.0" }
    runs-on: ${{ matrix.system }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ matrix.node }}
      - run: npm ci && npm test
        shell: bash
