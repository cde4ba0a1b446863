# The first two test tiers, for every change. release.yml calls this for a tag.
name: Tests

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: tests-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  quick:
    uses: ./.github/workflows/run.yml
    with:
      minutes: 60
  full:
    uses: ./.github/workflows/run.yml
    with:
      options: --full
      minutes: 120
