"""The store that tables and graphs show: the only one, or the most advanced one of a cluster."""

from collections.abc import Sequence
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


def add_versions(rows: list[dict[str, Any]], steps: Sequence[Step]) -> None:
    """Give each record its `version` and `create_revision`.

    A frame has them only for keys that exist, and a compaction drops the start of a generation. So
    the records of a deleted key may need an earlier frame.
    """
    later_keys = None
    for step in reversed(steps):
        if not rows:
            return
        try:
            store = store_at(step)
        except NoFramesError:
            continue
        if store["keys"] is not later_keys:
            later_keys = store["keys"]
            for row in rows:
                row.update(_find_version(row, store))
            rows = [row for row in rows if "version" not in row]


def _find_version(row: dict[str, Any], store: StoreFrame) -> dict[str, int]:
    if row["is_tombstone"]:
        return {"version": 0, "create_revision": 0}
    key = store["keys"].get(row["key"])
    if key is None:
        return {}
    for generation in key["lives"]:
        # A revision that ends in "t" is a tombstone.
        puts = [revision_of(text).main for text in generation if not text.endswith("t")]
        if row["revision"] not in puts:
            continue
        position = puts.index(row["revision"])
        # Count forward from the key's creation or, if that may be compacted, back from the present.
        if puts[0] > store["compact_revision"]:
            return {"version": position + 1, "create_revision": puts[0]}
        if key["version"] and puts[-1] == key["mod_revision"]:
            version = key["version"] - len(puts[position + 1 :])
            return {"version": version, "create_revision": key["create_revision"]}
    return {}


def records(store: StoreFrame) -> dict[str, dict[str, Any]]:
    """Return the fields of each record by its revision, such as "4.0", in order."""
    rows = (
        (revision_of(row[0]), page, *row[1:])
        for page, content in store["pages"]["pages"].items()
        for row in content["records"]
    )
    fields_by_revision = {}
    for revision, page, key, value, is_tombstone, lease in sorted(rows):
        fields_by_revision[str(revision)] = {
            "revision": revision.main,
            "sub_revision": revision.sub,
            "key": key,
            "value": value,
            "is_tombstone": is_tombstone,
            "lease": lease,
            "page": int(page),
        }
    return fields_by_revision
