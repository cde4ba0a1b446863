# For a version tag: runs the tests and the gate, then publishes the Debian package, the image and the chart under the owner of this repository.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  tests:
    uses: ./.github/workflows/tests.yml

  gate:
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]
    uses: ./.github/workflows/run.yml
    with:
      options: --release --part ${{ matrix.part }}/12
      minutes: 350

  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container: debian:12
    steps:
      # Without git, the checkout would be an archive without history.
      - name: Install git
        run: |
          apt-get -q update
          apt-get -q -y install --no-install-recommends ca-certificates git
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # build-deb clones the checkout
          persist-credentials: false
      - name: Compare the tag with the versions
        run: |
          version=$(packaging/version | cut -d+ -f1)
          test "$GITHUB_REF_NAME" = "v$version"
          grep -Fx "version: $version" packaging/helm/fairway/Chart.yaml
          grep -Fx "appVersion: \"$version\"" packaging/helm/fairway/Chart.yaml
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          generate-run-shell: false
      - name: Build the package
        run: |
          packaging/install-packages build package
          packaging/install-toolchain
          mkdir dist
          packaging/build-deb dist
      - uses: actions/upload-artifact@v7
        with:
          name: package
          path: dist/*.deb
          if-no-files-found: error

  publish:
    needs: [tests, gate, package]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: package
          path: dist
      # The registry accepts only lower case names.
      - name: Name the image and the chart
        run: |
          echo "OWNER=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >> "$GITHUB_ENV"
          echo "VERSION=${GITHUB_REF_NAME#v}" >> "$GITHUB_ENV"
      - name: Build the image and the chart
        run: |
          docker build --build-context package=dist --tag "$OWNER/fairway:$VERSION" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          docker run --rm "$OWNER/fairway:$VERSION" --version
          helm package packaging/helm/fairway --destination dist
      - name: Publish the image and the chart
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker push "$OWNER/fairway:$VERSION"
          helm push "dist/fairway-$VERSION.tgz" "oci://$OWNER/charts"
      - name: Publish the release
        working-directory: dist
        run: |
          sha256sum fairway* > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" fairway* SHA256SUMS --verify-tag --title "Fairway $VERSION" \
            --notes "CHANGELOG.md lists the changes. Install the chart oci://$OWNER/charts/fairway with --set image.repository=$OWNER/fairway."
