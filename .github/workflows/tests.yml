# On Linux, macOS and Windows: the installed wheel, and the core tests (the models, stored files of
# earlier releases, and what differs between systems). The whole suite needs Linux, browsers and real
# clients; see .ci/run.
name: tests

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  wheel:
    name: wheel, ${{ matrix.system }}, Python ${{ matrix.python }}
    runs-on: ${{ matrix.system }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-latest, macos-latest, windows-latest]
        python: ["3.14", "3.15"]
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: ${{ matrix.python }}
      - name: Build the wheel, and install it with the newest packages
        run: |
          python -m pip wheel --no-deps --wheel-dir dist .
          wheels=(dist/*.whl)
          python -m pip install "${wheels[0]}[sandbox]"
      - name: Run the README's example, export an animation, and grade homework
        run: python .ci/smoke.py

  core:
    name: ${{ matrix.system }}, Python ${{ matrix.python }}
    runs-on: ${{ matrix.system }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-latest, macos-latest, windows-latest]
        python: ["3.14", "3.15"]
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: ${{ matrix.python }}
          cache: pip
          cache-dependency-path: requirements/test.txt
      - name: Install the locked versions
        run: python requirements/install.py test
      - name: Check the installation
        run: k8sedu doctor
      - name: Start both servers twice with a data folder, and type to them
        timeout-minutes: 5
        working-directory: ${{ runner.temp }}
        run: |
          for start in first second; do
            printf 'members\r\nquit\r\n' | k8sedu etcd serve --members 3 --listen 127.0.0.1:0 --data etcd-data >"etcd-$start.txt"
            grep leader "etcd-$start.txt"
            printf 'get nodes\r\nquit\r\n' | k8sedu kube serve --listen 127.0.0.1:0 --data kube-data >"kube-$start.txt"
            grep node-3 "kube-$start.txt"
          done
      - name: Run the core tests
        env:
          PYTHONUTF8: "1" # for the files that tests read; the steps above run without it
        run: >-
          python -m pytest -n logical
          tests/host/test_operating_system.py tests/host/test_installing.py tests/project/test_checkout.py
          tests/host/test_files.py tests/host/test_endless_loops.py tests/cli/test_doctor.py tests/compat/test_files.py
          tests/trace tests/sim tests/raft tests/docker tests/mesos tests/swarm tests/borg
          tests/etcd/store/test_mvcc.py tests/etcd/store/test_lease.py tests/etcd/disk/test_wal.py
          tests/etcd/serving/test_memberdir.py tests/etcd/etcdserver/test_group.py
          tests/kube/api tests/kube/apiserver tests/kube/controllers
