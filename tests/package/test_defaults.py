"""A program can choose the default releases of an earlier version of k8sedu."""

import pytest

import k8sedu
from k8sedu.defaults import CURRENT, ORIGINAL, DefaultsError, find_defaults, get_defaults
from k8sedu.host.processes import pool


def test_each_version_has_the_defaults_that_it_shipped_with():
    """The numbers are compared as numbers."""
    assert {find_defaults(version) for version in ("0.1.0", "0.7", "0.7.9")} == {ORIGINAL}
    assert {find_defaults(version) for version in (k8sedu.__version__, "0.10.0")} == {CURRENT}


@pytest.mark.parametrize("version", ["3.5.1", "1.30", "", 0.7, None])
def test_a_release_of_another_program_is_refused(version):
    """It would otherwise select the current defaults without a word."""
    with pytest.raises(DefaultsError, match="expected a version of k8sedu"):
        k8sedu.set_defaults(version)


def test_a_block_undoes_the_choices_inside_it():
    """The grader runs an assignment's own call in such a block."""
    with k8sedu.use_defaults("0.7.0"):
        with k8sedu.use_defaults("0.7.0"):
            k8sedu.set_defaults("0.8.0")
        assert get_defaults() == ORIGINAL
    assert get_defaults() == CURRENT


def test_the_workers_of_a_sweep_get_the_defaults_of_their_caller():
    """They were started before the choice."""
    with pool(1, fork=True) as executor:
        for version, release in (("0.7.0", "3.5.1"), ("0.8.0", "3.6.6")):
            with k8sedu.use_defaults(version):
                table = k8sedu.sweep(lambda **_: get_defaults().etcd, seed=[1], executor=executor)
            assert list(table["result"]) == [release]
