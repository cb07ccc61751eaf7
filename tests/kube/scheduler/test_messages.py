"""Tests for messages, which equal those of the real scheduler word by word."""

import json
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler import messages
from k8sedu.kube.scheduler.messages import fit_error, truncate_note


@pytest.mark.conformance("k8s/fit_error_message.json")
def test_why_a_pod_fits_nowhere(conformance_path: Path) -> None:
    """The same reasons for the same nodes give the same message."""
    for case in json.loads(conformance_path.read_text())["cases"]:
        reasons, extra = (
            case["node_reasons"],
            {
                "pre_filter": case["pre_filter_msg"],
                "post_filter": case["post_filter_msg"],
            },
        )
        assert fit_error(case["num_all_nodes"], reasons, **extra) == case["expected"], case["name"]


def test_who_is_rejected_at_once_hears_of_no_node() -> None:
    """If PreFilter rejects the Pod, its message replaces the reasons of the nodes."""
    told = fit_error(
        3,
        {"n1": ["Insufficient cpu"]},
        pre_filter="node(s) didn't satisfy plugin(s) [NodeAffinity]",
    )
    assert told == "0/3 nodes are available: node(s) didn't satisfy plugin(s) [NodeAffinity]."


def test_some_releases_doubled_the_full_stop() -> None:
    """From 1.25 to 1.29, the message of preemption ends with two full stops."""
    said = "preemption: 0/1 nodes are available: 1 No preemption victims found for incoming pod."
    told = {
        release: fit_error(1, {"n": ["Insufficient cpu"]}, post_filter=said, release=release)
        for release in ("1.24", "1.26", "1.35")
    }
    assert [text.endswith("pod..") for text in told.values()] == [False, True, False]
    assert told["1.35"] == f"0/1 nodes are available: 1 Insufficient cpu. {said}"


@given(st.text(max_size=8), st.sampled_from("aé字𝄞"), st.integers(0, 1_100))
def test_notes_are_cut(start: str, letter: str, count: int) -> None:
    """A note is cut to 1,024 bytes between two characters, and marked as incomplete."""
    note = start + count * letter
    kept = truncate_note(note)
    assert len(kept.encode()) <= 1_024
    assert kept == note or (
        kept.endswith(" ...") and note.startswith(kept[:-4]) and len(kept.encode()) > 1_015
    )


def test_the_three_events() -> None:
    """The three events for a Pod have the type, reason and action of the real ones."""
    pod = Pod.of({"metadata": {"name": "web", "namespace": "shop", "uid": "u7"}})
    assert messages.scheduled_event(pod, "n1") == (
        "Normal",
        "Scheduled",
        "Binding",
        "Successfully assigned shop/web to n1",
    )
    assert messages.failed_scheduling("0/1 …")[:3] == ("Warning", "FailedScheduling", "Scheduling")
