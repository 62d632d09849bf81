# Builds and tests the release artifacts, and attaches them to the run. It publishes no release, package or image.
name: Release artifacts

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  dist:
    name: dist ${{ matrix.arch }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12 # so that the Debian package also installs on 12
      options: --privileged --init --shm-size 2g # the build and the tests create namespaces and mounts
    strategy:
      fail-fast: false
      matrix:
        include:
          - { arch: amd64, folder: build/dist/ }
          - { arch: arm64, folder: build/dist-arm64/ } # cross-compiled, and tested under qemu-user
    steps:
      - name: Prepare the container
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git make procps
          chown root: . # git rejects another user's repository
          sysctl -e -w kernel.apparmor_restrict_unprivileged_userns=0 # the tests need user namespaces
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: make test-dist ARCH=${{ matrix.arch }} # includes make dist
      - uses: actions/upload-artifact@v6
        with:
          name: dgate-${{ matrix.arch }}-${{ github.sha }}
          path: ${{ matrix.folder }}
          if-no-files-found: error
          compression-level: 0
