# Runs all tests and the soak every night.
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
      all: true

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
