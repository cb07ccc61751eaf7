import json
from pathlib import Path

import pytest

from k8sedu.etcd.etcdserver.transcript import FORMAT, TranscriptError, comparable, replay
from k8sedu.releases import ETCD


@pytest.mark.conformance("etcd/transcripts/*.jsonl")
@pytest.mark.parametrize("release", ["recorded", "default"])
def test_transcript(conformance_path: Path, release: str) -> None:
    """Every response in a recorded transcript equals that of the model in every field."""
    lines = conformance_path.read_text(encoding="utf-8").splitlines()
    if release == "default":
        lines[0] = json.dumps(json.loads(lines[0]) | {"etcd": ETCD})
    steps = list(replay(lines, name=conformance_path.name))
    assert len(steps) == json.loads(lines[0])["steps"]
    for step in steps:
        assert step.met == step.expected, (
            f"{conformance_path.name}, line {step.line}: {step.op} {step.request}"
        )


def lines(*steps: dict[str, object], etcd: str = "3.5.1") -> list[str]:
    """Return a transcript with these steps."""
    return [json.dumps(line) for line in ({"format": FORMAT, "etcd": etcd}, *steps)]


def test_a_wrong_answer_is_a_difference() -> None:
    """The difference contains both the recorded response and that of the model."""
    put = {
        "op": "put",
        "request": {"key": "a", "value": "1"},
        "response": {"header": {"revision": 99}},
    }
    (step,) = replay(lines(put))
    assert step.differs
    assert (step.expected, step.met) == (
        {"response": {"header": {"revision": 99}}},
        {"response": {"header": {"revision": 2}}},
    )


def test_a_missing_refusal_is_a_difference() -> None:
    """It is a difference if only the recording or only the model has an error."""
    refused = {
        "op": "put",
        "request": {"key": "a"},
        "error": {"code": 3, "message": "etcdserver: key is not provided"},
    }
    granted = {"op": "put", "request": {}, "response": {"header": {"revision": 2}}}
    assert [step.differs for step in replay(lines(refused, granted))] == [True, True]


@pytest.mark.parametrize(
    ("damaged", "complaint"),
    [
        ([], "expected a JSON object"),
        (["{}"], "expected 'k8sedu etcd transcript 1'"),
        ([json.dumps({"format": FORMAT, "etcd": "new"})], "expected a version such as '3.5.16'"),
        ([*lines(), "[1]"], "line 2: got '[1]'"),
        ([*lines(), "[" * 100_000], "line 2"),
        (lines({"op": "dance", "request": {}, "response": {}}), "invalid operation 'dance'"),
        (lines({"op": "put", "request": {"key": "a"}}), "needs a 'response'"),
        (lines({"op": "put", "request": {"kee": "a"}, "response": {}}), "unknown field 'kee'"),
        (lines({"op": "put", "request": {"lease": "x"}, "response": {}}), "got 'x' as 'lease'"),
        (
            lines({"op": "txn", "request": {"success": [{}]}, "response": {}}),
            "invalid operation {}",
        ),
        (lines({"op": "put", "request": {"key": "中"}, "response": {}}), "line 2"),
    ],
)
def test_a_damaged_transcript_is_refused(damaged: list[str], complaint: str) -> None:
    """The error for an invalid line contains its number and the reason."""
    with pytest.raises(TranscriptError) as refusal:
        list(replay(damaged, name="t.jsonl"))
    assert complaint in str(refusal.value)
    assert str(refusal.value).startswith("t.jsonl, line ")


def test_comparable_drops_who_and_when() -> None:
    """The member, the term and the remaining seconds of a lease are not compared; whether a lease
    still exists is.
    """
    header = {"revision": 2, "member_id": 1, "cluster_id": 1, "raft_term": 4}
    assert comparable({"header": header, "TTL": 599, "grantedTTL": 600}) == {
        "header": {"revision": 2},
        "grantedTTL": 600,
    }
    assert comparable({"header": header, "TTL": -1}) == {"header": {"revision": 2}, "TTL": -1}
