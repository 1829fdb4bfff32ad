# The other workflows run the scripts of .ci through this one.
name: Tests on Debian

on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true
      minutes:
        type: number
        default: 120
      reports:
        description: The name under which the logs and reports are kept.
        type: string
        default: test-reports
      shared-build:
        description: With "upload", the job passes its build to the later jobs that have "download".
        type: string
        default: ""

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    # The tests compare Conclave with the etcd 3.4.23 of Debian 12, and .ci/run installs Debian's packages.
    container:
      image: debian:12
      # Tests kill processes, which an init process has to reap. They also trace system calls and mount small disks.
      # The hosts with systemd keep their files in an overlay below /tmp, which therefore must not be on Docker's overlay.
      options: --init --privileged --shm-size 1g --volume /tmp
    env:
      LANG: C.UTF-8
      CONCLAVE_HOST_CGROUP: /sys/fs/cgroup
    steps:
      # With cgroup v2, a group passes its controllers on only while it has no process of its own.
      - name: Let the tests' hosts limit memory
        run: |
          cd "$CONCLAVE_HOST_CGROUP"
          mkdir job
          processes=$(cat cgroup.procs)
          for process in $processes; do echo "$process" >job/cgroup.procs || :; done
          echo +cpu +memory +pids >cgroup.subtree_control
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
          key: maven-${{ inputs.reports }}-${{ hashFiles('**/pom.xml') }}
          restore-keys: maven-
      - uses: actions/cache@v5
        with:
          path: ~/.cache/conclave-ci/release-*
          key: release-${{ inputs.reports }}-${{ hashFiles('**/ReleasedBuild.java') }}
      - if: inputs.shared-build == 'download'
        uses: actions/download-artifact@v7
        with:
          name: shared-build
      - if: inputs.shared-build == 'download'
        run: tar -xPf build.tar && rm build.tar
      - run: sh -c "$COMMAND"
        env:
          COMMAND: ${{ inputs.command }}
      # The AOT caches depend on the times of the jars, which tar keeps. The class paths lead into Maven's repository.
      - if: inputs.shared-build == 'upload'
        run: tar --format=posix -cPf build.tar ./*/target ./*/*/target /root/.m2/repository
      - if: inputs.shared-build == 'upload'
        uses: actions/upload-artifact@v6
        with:
          name: shared-build
          path: build.tar
          compression-level: 1
          retention-days: 1
      - name: Keep the logs and reports
        if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v6
        with:
          name: ${{ inputs.reports }}
          path: |
            target/ci*
            target/coverage
            target/soak
          retention-days: 14
