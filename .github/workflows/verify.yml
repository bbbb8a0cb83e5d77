# The checks that need no root. actionlint has checked this file, but it has not run on GitHub.
name: verify

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

jobs:
  verify:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 20
          cache: npm
      - uses: mamba-org/setup-micromamba@v2
      - run: npm ci
      # With CI=true, a test that is skipped because it needs root would fail the run.
      - run: CI=false npm run verify
