# Runs the parts of the gate side by side. The nightly run and a release call it with other sets of parts.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      parts:
        description: A set that `.ci/run --list` knows.
        type: string
        required: true
      seed:
        description: The value of DEPOSITO_TEST_SEED, which is otherwise not set.
        type: string
        required: false

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: list
        shell: bash
        env:
          PARTS: ${{ inputs.parts || 'gate' }}
        run: .ci/run --list "$PARTS" | jq --null-input --raw-input --raw-output '"parts=\([inputs])"' >>"$GITHUB_OUTPUT"

  part:
    name: ${{ matrix.part }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.parts == 'scheduled' && 180 || 90 }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          fetch-depth: 0 # test/released/ builds earlier releases
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # Root installs Debian's packages, and makes the namespaces in which the image's tests run.
      - run: sudo env "PATH=$PATH" ${SEED:+"DEPOSITO_TEST_SEED=$SEED"} .ci/run "$PART"
        env:
          PART: ${{ matrix.part }}
          SEED: ${{ inputs.seed }}
      # `npm run release` needs the record of every part. A run with a seed leaves none.
      - uses: actions/upload-artifact@v4
        if: inputs.parts == 'all' && !inputs.seed
        with:
          name: passed-${{ matrix.part }}
          path: ci-passed/
          if-no-files-found: error
          overwrite: true

  # One result for a branch rule to require. A skipped job would count as passed.
  test:
    needs: part
    if: always()
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - run: test "$RESULT" = success
        env:
          RESULT: ${{ needs.part.result }}
