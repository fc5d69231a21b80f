# Runs the gate, which every merge must pass. The nightly run and a release call it to run all tests.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      all:
        type: boolean
        required: true

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.all && 180 || 90 }}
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
      - run: sudo env "PATH=$PATH" .ci/run ${{ inputs.all && '--all' || '' }}
