name: Audit

on:
  schedule:
    - cron: "43 4 * * 1,4"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-24.04
    # Without the secret NVD_API_KEY, the first download of the database is slow.
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - run: .ci/maven "$RUNNER_TEMP" >>"$GITHUB_PATH"
      - uses: actions/cache/restore@v5
        with:
          path: ~/.m2/repository/org/owasp/dependency-check-data
          key: nvd-${{ github.run_id }}
          restore-keys: nvd-
      # The scan resolves the modules' dependencies on each other from the local repository.
      - run: mvn -B -ntp -Dmaven.test.skip -Dconclave.aot.skip install
      - name: Fail on a vulnerability of high severity
        run: ./dev audit -ntp -DfailBuildOnCVSS=7 ${NVD_API_KEY:+-DnvdApiKeyEnvironmentVariable=NVD_API_KEY}
        env:
          NVD_API_KEY: ${{ secrets.NVD_API_KEY }}
      - name: Keep the database, also after a finding
        if: ${{ !cancelled() && hashFiles('target/dependency-check-report.html') != '' }}
        uses: actions/cache/save@v5
        with:
          path: ~/.m2/repository/org/owasp/dependency-check-data
          key: nvd-${{ github.run_id }}
      - uses: actions/upload-artifact@v6
        if: ${{ !cancelled() }}
        with:
          name: audit
          path: target/dependency-check-report.html
