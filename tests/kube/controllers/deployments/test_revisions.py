"""Tests for the revision history of a Deployment."""

from typing import Any

import pytest

from k8sedu.kube.api.objects import Deployment, ReplicaSet
from k8sedu.kube.api.objects.meta import REVISION
from k8sedu.kube.controllers.deployments.revisions import (
    CHANGE_CAUSE,
    HISTORY,
    LONGEST_HISTORY,
    RevisionError,
    build_rollback_patch,
    new_annotations,
    replica_set_history,
)


def template(image: str) -> dict[str, Any]:
    """Return a Pod template with an image."""
    return {
        "metadata": {"labels": {"app": "web"}},
        "spec": {"containers": [{"name": "web", "image": image}]},
    }


def deployment(image: str, **spec: Any) -> Deployment:
    """Return a Deployment with an image."""
    return Deployment.of(
        {"metadata": {"name": "web"}, "spec": {"template": template(image), **spec}}
    )


def replica_set(image: str, revision: int, **notes: str) -> ReplicaSet:
    """Return the ReplicaSet for an image."""
    annotations = {REVISION: str(revision), **notes}
    return ReplicaSet.of(
        {
            "metadata": {"name": f"web-{image}", "annotations": annotations},
            "spec": {"template": template(image)},
        }
    )


SETS = [replica_set("a", 1, **{CHANGE_CAUSE: "first"}), replica_set("b", 2), replica_set("c", 5)]


def test_the_new_one_has_the_highest_number() -> None:
    """A ReplicaSet that is used again gets the highest revision, and keeps a limited list of its
    earlier ones.
    """
    wanted = deployment("a")
    found = new_annotations(wanted, replica_set_history(wanted, SETS))
    assert (found[REVISION], found[HISTORY]) == ("6", "1")
    long = replica_set("a", 1, **{HISTORY: ",".join(["1000"] * 400)})
    assert (
        len(new_annotations(wanted, replica_set_history(wanted, [long, *SETS[1:]]))[HISTORY])
        <= LONGEST_HISTORY
    )


@pytest.mark.parametrize(("revision", "image"), [(0, "b"), (1, "a"), (2, "b")])
def test_undo_brings_an_old_template(revision: int, image: str) -> None:
    """Without a number, undo restores the previous revision."""
    patch = build_rollback_patch(deployment("c"), SETS, revision=revision)
    assert patch["spec"]["template"]["spec"]["containers"][0]["image"] == image


@pytest.mark.parametrize(
    ("found", "sets", "revision", "words"),
    [
        (deployment("c", paused=True), SETS, 0, "is paused"),
        (deployment("c"), SETS, 3, "has no revision 3, expected one of 1, 2, 5"),
        (deployment("c"), SETS, 5, "already has the template of revision 5"),
        (deployment("a"), SETS[:1], 0, "has 1 revision, expected at least 2"),
    ],
)
def test_what_cannot_be_undone_is_said(
    found: Deployment, sets: list[ReplicaSet], revision: int, words: str
) -> None:
    """If undo is not possible, one sentence says what was found and what was expected."""
    with pytest.raises(RevisionError, match=words):
        build_rollback_patch(found, sets, revision=revision)
