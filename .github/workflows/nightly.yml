# The long run with every kill point, on three systems. Repeat a failure with the seed that its output names.
name: nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest]
        part: [arrivals, platforms, packages, manual, dashboard, failover, cluster, streams, crashes, postgres, sql, simulation, compute, commits, storage, rest]
        include:
          - os: windows-latest
          - os: macos-latest
    runs-on: ${{ matrix.os }}
    timeout-minutes: 240
    env:
      PIPELINE_TESTS: long
      PIPELINE_KILLS: all
      PIPELINE_TEST_TIMEOUT: 3600
      PIPELINE_SEED: ${{ github.run_number }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        if: runner.os == 'Linux'
      - name: Test
        if: runner.os == 'Linux'
        run: bash .ci/run --long ${{ matrix.part }}
      - uses: actions/upload-artifact@v4
        if: always() && runner.os == 'Linux'
        with:
          name: test-results-${{ matrix.part }}
          path: tests/*/TestResults
      - name: Test, skipping what needs Linux
        if: runner.os != 'Linux'
        shell: bash
        run: CI=false dotnet test Pipeline.sln
  mutations:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 11.0.x
      - run: bash .ci/mutations
