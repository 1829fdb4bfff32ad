name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The tests compare Conclave with the etcd 3.4.23 of Debian 12, and .ci/run installs Debian's packages.
    container:
      image: debian:12
      # Tests kill processes, which an init process has to reap. They also trace system calls and mount small disks.
      options: --init --privileged --shm-size 1g
    env:
      LANG: C.UTF-8
    steps:
      # Without git, the checkout would have no repository, from which the build reads its commit.
      - name: Install git
        run: apt-get -qq update && apt-get -qq install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # UpgradeFromReleaseTest builds the last release from the history.
          fetch-depth: 0
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: mamba-org/setup-micromamba@v3
        with:
          condarc: "channels: [conda-forge]"
          init-shell: none
          generate-run-shell: false
      # Java takes the home directory from /etc/passwd, not from the HOME that the runner sets.
      - uses: actions/cache@v5
        with:
          path: /root/.m2/repository
          key: maven-${{ hashFiles('**/pom.xml') }}
          restore-keys: maven-
      - uses: actions/cache@v5
        with:
          path: ~/.cache/conclave-ci/release-*
          key: release-${{ hashFiles('**/ReleasedBuild.java') }}
      - run: .ci/run
      - run: .ci/nightly
        if: ${{ !cancelled() && github.event_name == 'schedule' }}
      - name: Keep the test reports
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-reports
          path: "**/target/surefire-reports"
          retention-days: 14
