"""The room below a memory cap, read from imitations of Linux's files."""

import math

import pytest

from k8sedu.host.memory_caps import spare_bytes

VERSION_1 = {
    "proc/self/cgroup": "5:cpu:/docker/a\n4:memory:/docker/a\n",
    "sys/fs/cgroup/memory/memory.limit_in_bytes": "500\n",
    "sys/fs/cgroup/memory/memory.stat": "cache 90\ntotal_rss 400\n",
}
VERSION_2 = {
    "proc/self/cgroup": "0::/ann/kernel\n",
    "sys/fs/cgroup/ann/kernel/memory.max": "max\n",
    "sys/fs/cgroup/ann/memory.max": "500\n",
    "sys/fs/cgroup/ann/memory.stat": "anon 300\nfile 190\n",
}


@pytest.mark.parametrize(("files", "room"), [(VERSION_1, 100), (VERSION_2, 200), ({}, math.inf)])
def test_the_cap_of_an_outer_group_counts(tmp_path, files, room):
    """Cached files take no room."""
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text, encoding="utf-8")
    assert spare_bytes(tmp_path) == room
