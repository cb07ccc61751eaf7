"""Tests for a temporary folder that forked workers share."""

from k8sedu.host.processes import pool
from k8sedu.host.temporary import TemporaryFolder

CACHE: list[TemporaryFolder] = []


def clear_cache() -> None:
    """Drop this process's references to the folders."""
    CACHE.clear()


def test_only_its_creator_deletes_the_folder() -> None:
    """A worker drops its copy of the object, and the folder stays."""
    CACHE.append(TemporaryFolder())
    path = CACHE[0].path
    with pool(1, fork=True) as workers:
        workers.submit(clear_cache).result()
    assert path.is_dir()
    clear_cache()
    assert not path.exists()
