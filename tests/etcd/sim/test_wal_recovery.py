"""Tests for the story of a log: its bytes are those of a real member, and a repair loses no
acknowledged entry.
"""

import pytest

from k8sedu.etcd.disk.wal import read
from k8sedu.etcd.sim.wal_recovery import LogStoryError, write_log
from k8sedu.trace import Step

LINES = """
append 1 1            # a new leader's empty entry
append 1 2 put /pods/web run
state 1 1 1
append 1 3 put /pods/db run
cut
append 2 3 put /pods/api run
state 2 2 2
mark 1 1
append 2 4 delete /pods/api
tear 21
repair
append 2 4 put x y
"""


def segments(step: Step) -> list[tuple[str, bytes]]:
    """Return the log on disk after a step."""
    assert step.frame is not None
    return [(name, bytes.fromhex(digits)) for name, digits in step.frame["segments"]]


def test_every_step_is_a_log_that_can_be_read() -> None:
    """After each line, the bytes are a valid log, which is only torn after `tear`."""
    for step in write_log(LINES):
        assert (read(segments(step)).torn is not None) == (step.kind == "tear")


def test_a_repair_loses_what_was_torn_and_nothing_else() -> None:
    """After the repair, the log has all entries before the torn write, and new ones continue the
    checksums.
    """
    trace = write_log(LINES)
    kinds = [step.kind for step in trace]
    before, repaired = trace[kinds.index("tear") - 2], trace[kinds.index("repair")]
    assert segments(before) == segments(repaired)
    assert [(entry.Term, entry.Index) for entry in read(segments(trace[-1])).entries] == [
        (1, 1),
        (1, 2),
        (2, 3),
        (2, 4),
    ]


def test_a_commit_alone_needs_no_flush() -> None:
    """If only the commit index changes, the write needs no fsync; a vote does."""
    trace = write_log(["state 1 2 0", "append 1 1", "state 1 2 1"])
    assert [step.detail["sync"] for step in trace.where("state")] == [True, False]


def test_the_names_of_segments_tell_number_and_first_entry() -> None:
    """As in etcd, the name of a new segment consists of its number and the first index that it can
    contain.
    """
    names = [
        name
        for name, _ in segments(write_log(["append 1 1", "append 1 2", "state 1 1 1", "cut"])[-1])
    ]
    assert names == [
        "0000000000000000-0000000000000000.wal",
        "0000000000000001-0000000000000003.wal",
    ]


@pytest.mark.parametrize(
    ("lines", "met"),
    [
        (["burn"], "'burn'"),
        (["append 1 5"], "entry 5"),
        (["append one 1"], "append TERM INDEX"),
        (["tear 0"], "cannot keep 0 of"),
        (["repair"], "intact"),
        (["append 1 1", "tear 99"], "keep 1 to"),
        (["append 1 1", "tear 9", "append 1 2"], "torn"),
        (["append 1 1 put"], "put KEY VALUE"),
        (["append 1 1", "cut"], "term 0"),
        (["cut now"], "cut"),
        (["state 1"], "state TERM"),
    ],
)
def test_a_line_that_cannot_happen_is_refused(lines: list[str], met: str) -> None:
    """The error for an invalid line quotes it and says what was expected."""
    with pytest.raises(LogStoryError) as caught:
        write_log(lines)
    assert met in str(caught.value)
    assert lines[-1] in str(caught.value)


def test_only_a_repeated_index_replaces_entries() -> None:
    """The step names the last one that is replaced. Entries and snapshot marks are synced."""
    run = write_log("append 1 1; append 1 2; append 2 2; append 3 1; state 3 1 1; mark 3 1")
    assert [step.detail.replaced for step in run.where("append")] == [0, 0, 2, 2]
    assert all(step.detail.sync for step in run[1:])


def test_a_new_segment_begins_with_the_next_index() -> None:
    """Its name has its own number and that index."""
    cut = write_log("append 1 1; state 1 1 1; cut")[-1]
    assert cut.detail.first_index == 2
    assert cut.frame.segments[-1][0] == "0000000000000001-0000000000000002.wal"


def test_a_cut_before_the_term_is_saved_asks_for_a_state() -> None:
    """The message names the missing line, and the cut works with that line."""
    with pytest.raises(LogStoryError, match="`state TERM VOTE COMMIT` before `cut`"):
        write_log("append 1 1; cut")
    assert write_log("append 1 1; state 1 0 0; cut")[-1].kind == "cut"
