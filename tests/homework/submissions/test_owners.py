"""Tests for the secret of a course: there is one, and a missing or different one is reported before
anything is created or graded.
"""

import json
from pathlib import Path
from typing import Any

import pytest

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.seeds import SecretError, secret_at, seed
from k8sedu.homework.reports.release import release
from k8sedu.homework.submissions.owners import (
    Owner,
    expect_first_secret,
    expect_secret,
    is_one_for_all,
    owner_of,
)

SECRET = b"a secret for the tests"


def test_another_secret_is_refused() -> None:
    """Parameters from a different secret would silently give wrong marks; one student with a
    changed line does not stop the others.
    """
    made = [Owner(name, seed(SECRET, "raft", name), "raft") for name in ("ada", "bob", "eve")]
    expect_secret([*made, Owner("mallory", 7, "raft")], "raft", SECRET)
    with pytest.raises(SecretError, match="3 of 3 notebooks"):
        expect_secret(made, "raft", b"another secret, as long")


def test_a_second_secret_is_not_made_in_silence(etcd_class: Any, tmp_path: Path) -> None:
    """After a release, the secret must exist and match the released notebooks."""
    secret, other, folder = tmp_path / "course.secret", tmp_path / "other", tmp_path / "release"
    expect_first_secret(secret, folder)
    release(etcd_class.assignment, ["ada"], folder, secret=secret_at(secret))
    expect_first_secret(secret, folder)
    with pytest.raises(SecretError, match="is missing"):
        expect_first_secret(other, folder)
    secret_at(other)
    with pytest.raises(SecretError, match="1 of 1 notebook "):
        expect_first_secret(other, folder)


def test_the_line_with_the_seed_outlives_its_metadata(etcd_class: Any) -> None:
    """Kaggle removes the metadata, and the notebook is still graded with its own parameters."""
    data = etcd_class.hand_in({}, student="everyone", seed=7).data
    bare = {**data, "metadata": {}, "cells": [{**cell, "metadata": {}} for cell in data["cells"]]}
    owner = owner_of(nb.parse(json.dumps(bare).encode(), name="notebook4c1b2.ipynb"))
    assert owner == Owner("everyone", 7)
    assert is_one_for_all([owner, owner, Owner(), Owner("ada", 8)])
    assert not is_one_for_all([Owner(), Owner("ada", 8)])
