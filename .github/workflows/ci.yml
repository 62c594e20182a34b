# The stages of .ci/run, side by side, and the README's test command on the other systems.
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
        system: [macos-latest, windows-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - run: npm ci && npm test
        shell: bash
