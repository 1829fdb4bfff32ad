# Runs the parts of .ci/run side by side.
name: Parts of CI

on:
  workflow_call:
    inputs:
      options:
        description: Options of Maven for the campaigns.
        type: string
        default: ""

permissions:
  contents: read

jobs:
  # This is the README's command, so it starts from the sources.
  verify:
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/run verify
      reports: verify-reports

  build:
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/run build
      shared-build: upload
      reports: compilation-reports

  part:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        # Together with verify, these are .ci/run all. AreasTest checks that no area is missing.
        part: [static, storage, membership, faults, simulation, moves, clients, runtime, commands, manual, packages]
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/run --no-build ${{ matrix.part }} ${{ inputs.options }}
      shared-build: download
      reports: ${{ matrix.part }}-reports
