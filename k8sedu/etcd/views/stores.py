"""The store that tables and graphs show: the only one, or the most advanced one of a cluster."""

from __future__ import annotations

from typing import Any

from k8sedu.etcd.frames import StoreFrame
from k8sedu.etcd.run_frames import MemberFrame, cluster_frame_of, replay_frame_of
from k8sedu.etcd.views.trees.search import revision_of
from k8sedu.trace import NoFramesError, Step


def newest_member(step: Step) -> MemberFrame:
    """Return the member that has applied the most entries."""
    members = cluster_frame_of(step)["nodes"].values()
    return max(members, key=lambda member: (member["applied_term"], member["consistent_index"]))


def store_at(step: Step) -> StoreFrame:
    """Return both trees after a step.

    Raises:
        NoFramesError: the run has not recorded them.
    """
    if "nodes" not in step.expect_frame():
        return replay_frame_of(step)
    member = newest_member(step)
    if member["hash"] is None:
        raise NoFramesError(
            f"at {step.time_ms:g} ms the store has too many records for the run to keep its trees;"
            " compact the store, or use a shorter run."
        )
    return member["store"]


def records(store: StoreFrame) -> dict[str, dict[str, Any]]:
    """Return the fields of each record by its revision, such as "4.0", in order."""
    rows = (
        (revision_of(row[0]), page, *row[1:])
        for page, content in store["pages"]["pages"].items()
        for row in content["records"]
    )
    return {
        str(revision): {
            "revision": revision.main,
            "sub_revision": revision.sub,
            "key": key,
            "value": value,
            "is_tombstone": is_tombstone,
            "lease": lease,
            "page": int(page),
        }
        for revision, page, key, value, is_tombstone, lease in sorted(rows)
    }
