import json
from pathlib import Path
from typing import Any

import pytest

from k8sedu.etcd.disk.wal import Contents
from k8sedu.etcd.inspection import comparison as cluster
from k8sedu.etcd.inspection.datadir import load
from k8sedu.etcd.inspection.reconstruction import Member
from k8sedu.trace import Frozen

CONFORMANCE = Path(__file__).parents[2] / "conformance/etcd"


@pytest.fixture
def members() -> list[Member]:
    """Return a real cluster, which is read again for each test."""
    return [load(CONFORMANCE / "cluster" / name) for name in ("m1", "m2", "m3")]


def broken(members: list[Member]) -> set[str]:
    """Return the names of the violated invariants."""
    return {name for name, sentence in cluster.check(members).items() if sentence}


def with_log(
    member: Member,
    change: dict[int, dict[str, Any]],
    *,
    commit: int | None = None,
    until: int | None = None,
) -> Member:
    """Return the member with changed entries in its log, given as changed fields by index."""
    entries = tuple(
        entry._replace(**change.get(entry.Index, {}))
        for entry in member.log.entries
        if until is None or entry.Index <= until
    )
    state = (
        member.log.hard_state if commit is None else member.log.hard_state._replace(commit=commit)
    )
    log: Contents = member.log._replace(entries=entries, hard_state=state)
    return member._replace(log=log)


@pytest.mark.conformance("etcd/cluster/expected.json")
def test_real_logs_side_by_side(conformance_path: Path) -> None:
    """Real members agree, each of their terms has the observed leader, and each response has the
    term in the logs.
    """
    expected = json.loads(conformance_path.read_text(encoding="utf-8"))
    found = [load(conformance_path.parent / name) for name in expected["members"]]
    assert not broken(found)
    final = {
        (end["revision"], end["raftTerm"], end["raftIndex"]) for end in expected["final"].values()
    }
    assert {
        (member.server.store.revision, member.last_term, member.log.entries[-1].Index)
        for member in found
    } == final
    spans: dict[int, list[int]] = {}
    for point in found[0].points():
        spans.setdefault(point.term, []).append(point.revision)
    for response in expected["responses"]:
        if response["raft_term"] in spans and "error" not in response:
            assert response["revision"] <= spans[response["raft_term"]][-1]
    assert {member.identity.name for member in found} == set(expected["members"])


def test_another_entry_at_a_committed_index(members: list[Member]) -> None:
    """If a member's log has different data at a committed index, Log Matching and agreement are
    violated; the messages name members and index.
    """
    members[0] = with_log(members[0], {51: {"Data": b""}})
    assert broken(members) == {"log_matching", "committed_entries_agree"}
    assert (
        cluster.log_matching(members)
        == "m1 and m2 agree at index 152, but differ before it, at index 51."
    )
    assert str(cluster.committed_entries_agree(members)).startswith(
        "m1 and m2 both committed index 51"
    )


def test_another_entry_that_is_not_committed(members: list[Member]) -> None:
    """Uncommitted entries may differ if their terms differ, too: an old leader wrote one, and the
    new leader overwrites it.
    """
    members[0] = with_log(members[0], {}, commit=150, until=150)
    members[1] = with_log(members[1], {151: {"Term": 6, "Data": b""}}, commit=150, until=151)
    assert cluster.log_matching(members) is None
    assert cluster.committed_entries_agree(members) is None
    members[1] = with_log(members[1], {151: {"Term": 7, "Data": b"x"}}, commit=150, until=151)
    assert cluster.log_matching(members) is not None


def test_terms_and_revisions_fall_in_no_log(members: list[Member]) -> None:
    """A decreasing term and a missing index are reported."""
    assert "3/70 after 5/69" in str(
        cluster.terms_never_fall([with_log(members[0], {70: {"Term": 3}})])
    )
    assert "7/199 after 7/151" in str(
        cluster.terms_never_fall([with_log(members[0], {152: {"Index": 199}})])
    )
    assert cluster.revision_only_grows(members) is None


def test_different_data_at_one_index(members: list[Member]) -> None:
    """Members with the same applied index but different data are reported with the index; if the
    index differs, their common revision is compared.
    """
    members[0].server.store.put("x", "y")
    assert (
        cluster.same_state_at_same_index(members) == "m1 and m2 have different data at index 152."
    )
    members[0].server.consistent_index += 1
    assert cluster.same_state_at_same_index(members) is None
    members[1].server.store.put("x", "z")
    members[1].server.store.put("x", "z")
    members[1].server.consistent_index += 2
    assert (
        cluster.same_state_at_same_index(members)
        == "m1 and m2 have different data at revision 133."
    )


def test_directories_of_different_clusters(members: list[Member]) -> None:
    """Directories of different clusters, or two copies of one member, are rejected."""
    stranger = load(CONFORMANCE / "datadir")
    assert (
        cluster.one_cluster([members[0], stranger])
        == "m1 belongs to cluster 60af5509c73d32f, but datadir to cluster 53a67049d75b715."
    )
    assert (
        cluster.one_cluster([members[0], members[0]])
        == "m1 and m1 both belong to member 9f96153b9c30132c."
    )


def test_stretches_cover_the_logs(members: list[Member]) -> None:
    """Ranges with equal terms have no gaps, and show where a log is shorter."""
    short = with_log(members[1], {}, until=130)
    found = list(cluster.stretches([members[0], short]))
    assert [index for first, last, _ in found for index in range(first, last + 1)] == [
        index for index, _ in cluster.side_by_side(members)
    ]
    assert found[-2:] == [(123, 130, (7, 7)), (131, 152, (7, None))]
    assert list(cluster.stretches([])) == []


def test_terms_are_drawn_over_indexes(members: list[Member]) -> None:
    """The chart has a row per term, the latest at the top, solid where all members have the entry,
    and hatched otherwise.
    """
    lines = list(cluster.term_chart([members[0], with_log(members[1], {}, until=130)], columns=152))
    assert [line.split()[0] for line in lines[:6]] == ["7", "6", "5", "3", "2", "1"]
    assert lines[0].count(cluster.FULL) == 8
    assert lines[0].endswith(cluster.SHADED * 22)
    assert sum(line.count(cluster.FULL) + line.count(cluster.SHADED) for line in lines) == 152
    assert lines[-1].split() == ["1", "152", "index"]
    assert list(cluster.term_chart([])) == []
    assert len(list(cluster.term_chart([with_log(members[0], {}, until=1)]))) == 3


def test_the_comparison_is_a_value(members: list[Member]) -> None:
    """The comparison is an immutable value that contains only numbers and strings."""
    value = cluster.comparison(members)
    assert isinstance(value, Frozen)
    assert (value.names, value.commits, value.broken) == (("m1", "m2", "m3"), (152, 152, 152), ())
    assert value.terms[-1] == (152, (7, 7, 7))
    assert value.points[0][-1] == (152, 7, 132)
    json.dumps(value)
