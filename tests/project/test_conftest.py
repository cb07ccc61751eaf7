"""Tests for the shared settings of tests: a failure can be repeated, and recorded responses can
come from a different folder.
"""

import os
import subprocess
import sys
from pathlib import Path

import pytest
import support

SUITE = """
import json, pytest

@pytest.mark.parametrize("seed", [7])
def test_with_a_seed(seed):
    assert seed == 8

def test_that_records(record_property):
    record_property("schedule_seed", 4242)
    assert False

@pytest.mark.conformance("raft/quorum*.json")
def test_quorum(conformance_path):
    assert json.loads(conformance_path.read_text()) == [1]

@pytest.mark.conformance("drf.json")
def test_drf(conformance_path):
    assert json.loads(conformance_path.read_text()) == [2]

@pytest.mark.conformance("etcd/transcripts/*.jsonl")
def test_transcripts(conformance_path):
    assert False
"""


@pytest.fixture(scope="module")
def outcome(tmp_path_factory: pytest.TempPathFactory) -> str:
    """Return pytest's output for a small test suite with this project's conftest and a folder that
    contains some of the recorded files.
    """
    tmp_path = tmp_path_factory.mktemp("suite")
    (tmp_path / "data" / "raft").mkdir(parents=True)
    for name in ("quorum.json", "quorum-more.json"):
        (tmp_path / "data" / "raft" / name).write_text("[1]")
    (tmp_path / "conformance" / "raft").mkdir(parents=True)
    for name in ("raft/quorum.json", "drf.json"):
        (tmp_path / "conformance" / name).write_text("[2]")
    (tmp_path / "conftest.py").write_text((Path(__file__).parents[1] / "conftest.py").read_text())
    (tmp_path / "test_suite.py").write_text(SUITE)
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers = conformance\n")
    call = [sys.executable, "-m", "pytest", "-v", "-rs", "-p", "no:cacheprovider", str(tmp_path)]
    environment = {**os.environ, "K8SEDU_CONFORMANCE": str(tmp_path / "data")}
    environment["PYTHONPATH"] = str(Path(support.__file__).parents[1])
    return subprocess.run(
        call,
        capture_output=True,
        text=True,
        check=False,
        cwd=tmp_path,
        env=environment,
        timeout=600,
    ).stdout


def test_a_failure_prints_its_seed(outcome: str) -> None:
    """A failure says how to repeat it, whether the seed is a parameter or was recorded during the
    run.
    """
    assert "seed = 7" in outcome
    assert "schedule_seed = 4242" in outcome


def test_conformance_runs_once_per_file(outcome: str) -> None:
    """Each file of the given folder has its own test, with the file's name in its ID."""
    assert "test_quorum[conformance-quorum.json] PASSED" in outcome
    assert "test_quorum[conformance-quorum-more.json] PASSED" in outcome


def test_the_folder_may_lack_recordings(outcome: str) -> None:
    """Their tests read the project's own, and are skipped with the reason if there are none."""
    assert "test_drf[conformance-drf.json] PASSED" in outcome
    assert "test_transcripts[conformance-*.jsonl] SKIPPED" in outcome
    assert "has no etcd/transcripts/*.jsonl" in outcome
