# The full form of each long run, each on a machine of its own.
name: Nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    outputs:
      runs: ${{ steps.list.outputs.runs }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - id: list
        run: echo "runs=$(.ci/run list)" >> "$GITHUB_OUTPUT"
  run:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        run: ${{ fromJSON(needs.list.outputs.runs) }}
    uses: ./.github/workflows/run.yml
    with:
      arguments: nightly ${{ matrix.run }}
      minutes: 330
