name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # Repeating the tests of an unchanged commit exposes flaky ones.
  ci:
    uses: ./.github/workflows/parts.yml
    with:
      options: -Dconclave.seed=${{ github.run_id }}

  tests:
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/nightly tests
      reports: nightly-reports

  coverage:
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/nightly coverage
      reports: coverage-reports

  soak:
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/nightly soak
      minutes: 180
      reports: soak-reports
