name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  packages:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    container:
      # The packages need a C library at least as new as that of their build, so this is the oldest supported system.
      image: debian:12
      options: --init
    steps:
      - name: Install what the checkout needs
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: deploy/package deb
      - run: deploy/package tar
      - run: deploy/package wheel
      - run: deploy/package npm
      - uses: actions/upload-artifact@v6
        with:
          name: part-packages-${{ matrix.runner }}
          path: build/packages
          if-no-files-found: error

  image:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: deploy/package image
      - uses: actions/upload-artifact@v6
        with:
          name: part-image-${{ matrix.runner }}
          path: build/packages
          if-no-files-found: error

  checksums:
    needs: [packages, image]
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          pattern: part-*
          path: build/packages
          merge-multiple: true
      - run: deploy/package checksums
      - uses: actions/upload-artifact@v6
        with:
          name: stator-${{ github.ref_name }}
          path: build/packages
