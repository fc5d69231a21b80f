# Runs every night: all tests with a new seed, the scheduled parts, ceph's S3 suite and the soak.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  all:
    uses: ./.github/workflows/ci.yml
    with:
      parts: all
      seed: ${{ github.run_number }}

  scheduled:
    uses: ./.github/workflows/ci.yml
    with:
      parts: scheduled
      seed: ${{ github.run_number }}

  s3-suite:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          repository: ceph/s3-tests
          ref: 8f0ae7b404a3a2fcf7038bf1e6bf29544fe9b6a3 # as in test/api/s3/public-suite.md
          path: s3-tests
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - run: python3 -m pip install --requirement s3-tests/requirements.txt pytest-timeout
      - run: node scripts/run.mjs installed
      - run: node test/api/s3/public-suite.ts s3-tests

  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          fetch-depth: 0 # test/released/ builds earlier releases
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - run: npm run soak
      - name: Keep the seeds that failed
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: simulator-findings
          path: simulator-findings/
          if-no-files-found: ignore
