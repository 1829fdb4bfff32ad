name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    uses: ./.github/workflows/parts.yml

  # Most campaigns need Debian's programs, so the other platforms run the ordinary and portable tests, and those of the packages.
  platform:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04-arm, macos-15]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - run: .ci/maven "$RUNNER_TEMP" >>"$GITHUB_PATH"
      - name: Add the loopback addresses that Linux has by default
        if: runner.os == 'macOS'
        run: for host in {2..20}; do sudo ifconfig lo0 alias "127.0.0.$host" up; done
      - run: ./dev test -ntp -DexcludedGroups='(campaign & !portable) | nightly'
      - run: ./dev campaigns -ntp -Dtest=PackageTest -Dsurefire.failIfNoSpecifiedTests=false
      - name: Keep the test reports
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-reports-${{ matrix.runner }}
          path: "**/target/surefire-reports"
          retention-days: 14
