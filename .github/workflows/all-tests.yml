# The gate and the search, weekly and on request. tests/run divides the programs among the parts.
name: All tests

on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  all:
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20]
    uses: ./.github/workflows/run.yml
    with:
      options: --all --part ${{ matrix.part }}/20
      minutes: 350
