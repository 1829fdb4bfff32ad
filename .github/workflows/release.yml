# A pushed tag makes a release. A run that is started by hand builds everything, but publishes nothing.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

concurrency: release-${{ github.ref }}

env:
  IMAGE: ghcr.io/${{ github.repository }}
  TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}

jobs:
  test:
    uses: ./.github/workflows/parts.yml

  # The runtime and the AOT caches must be made on the platform that runs them. These jobs restore no cache of other runs.
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - run: .ci/maven "$RUNNER_TEMP" >>"$GITHUB_PATH"
      - if: runner.os == 'Linux'
        run: sudo apt-get -qq update && sudo apt-get -qq install -y buildah
      - run: ./dev release ${TAG:+--tag "$TAG"} --image "$IMAGE" -ntp
      - run: deploy/package/check-reproducible target/release
      - uses: actions/upload-artifact@v6
        with:
          name: build-${{ matrix.runner }}
          path: target/release
          if-no-files-found: error
          compression-level: 0
          retention-days: 7

  # Only this job may write, and it runs neither Maven's plugins nor the libraries.
  publish:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          pattern: build-*
          path: target/builds
      - run: sudo apt-get -qq update && sudo apt-get -qq install -y buildah
      # The first build supplies the chart and the Maven repository.
      - run: ./dev release --image "$IMAGE" --merge target/builds/build-{ubuntu-24.04,ubuntu-24.04-arm,macos-15}
      - name: Publish the images, then the files
        if: github.event_name == 'push'
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          if gh release view "$TAG" >/dev/null 2>&1; then
            echo "The release $TAG exists, so its images are not replaced. Release another version." >&2
            exit 1
          fi
          echo "$GH_TOKEN" | buildah login --username "$GITHUB_ACTOR" --password-stdin "${IMAGE%%/*}"
          while read -r list; do
            buildah manifest push --all "$list" "docker://$list"
          done <"target/publish/conclave-${TAG#v}-images.txt"
          prerelease=false
          [[ $TAG != *-* ]] || prerelease=true
          gh release create "$TAG" target/publish/* --verify-tag --prerelease="$prerelease" --title "Conclave ${TAG#v}" \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$TAG/docs/reference/changelog.md)."
