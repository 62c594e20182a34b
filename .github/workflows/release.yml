# Builds and tests each executable on its own system, with the official Node.js, and then makes the files of a release
# from them. They become an artifact of the run; nothing is published. Both lists of checks must have passed.
name: Release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
env:
  NODE_VERSION: 22.23.2
defaults:
  run:
    shell: bash
jobs:
  checks:
    uses: ./.github/workflows/run.yml
    with:
      arguments: all --release
      minutes: 360
  executable:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { target: linux-x64, runner: ubuntu-24.04 }
          - { target: linux-arm64, runner: ubuntu-24.04-arm }
          - { target: macos-x64, runner: macos-15-intel }
          - { target: macos-arm64, runner: macos-15 }
          - { target: windows-x64, runner: windows-2025, extension: .exe }
          - { target: windows-arm64, runner: windows-11-arm, extension: .exe }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    env:
      BLUMFELD_TESTED_EXECUTABLE: dist/executables/blum-${{ matrix.target }}${{ matrix.extension }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ env.NODE_VERSION }}
      - run: npm ci
      - run: npm run executable -- "$BLUMFELD_TESTED_EXECUTABLE"
      - if: runner.os == 'macOS'
        run: codesign --verify --strict --verbose "$BLUMFELD_TESTED_EXECUTABLE"
      - run: npx vitest run tools/executable/executable.system.test.ts
      - uses: actions/upload-artifact@v7
        with:
          name: executable-${{ matrix.target }}
          path: dist/executables
          if-no-files-found: error
  release:
    needs: [checks, executable]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ env.NODE_VERSION }}
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - run: npm ci
      - uses: actions/download-artifact@v8
        with:
          pattern: executable-*
          merge-multiple: true
          path: dist/executables
      - run: npm run release -- --executables dist/executables
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: dist/release
          if-no-files-found: error
