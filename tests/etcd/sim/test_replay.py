import json
from contextlib import suppress
from pathlib import Path
from random import Random

import pytest

from k8sedu import etcd
from k8sedu.etcd.commands import CommandError, parse
from k8sedu.etcd.errors import EtcdError
from k8sedu.etcd.frames import store_frame
from k8sedu.etcd.sim.replay import Replay, run_commands
from k8sedu.etcd.store.bptree import PageSizeError
from k8sedu.etcd.store.btree import OrderError
from k8sedu.etcd.store.mvcc import Store
from k8sedu.etcd.views.trees.captions import caption
from k8sedu.trace import Trace

STORY = """
put /config a      # the course notes' example
put /nodes/a up
put /nodes/a down
get /nodes/a at 3
delete /config
compact 4
get /nodes/a at 3
"""


def test_a_get_walks_through_both_trees() -> None:
    """The steps are the request, the search in the index, the found revision, the search in the
    pages, and the response with the old value.
    """
    steps = [
        step for step in run_commands(STORY) if step.frame["walk"]["command"] == "get /nodes/a at 3"
    ][:5]
    assert [step.kind for step in steps] == [
        "ask",
        "index_walk",
        "key_found",
        "store_walk",
        "answer",
    ]
    assert steps[2].detail["revisions"] == ("3.0",)
    assert steps[4].detail["value"] == "up"
    assert steps[3].frame["walk"]["pages"]


def test_a_put_changes_the_index_before_the_pages() -> None:
    """During a put, the index contains the new revision one step before the pages contain its
    record.
    """
    trace = run_commands("put a 1")
    index, pages = (
        next(step for step in trace if step.kind == kind)
        for kind in ("index_change", "pages_append")
    )
    assert index.frame["keys"]["a"].lives == (("2",),)
    assert index.frame["pages"]["pages"]["1"].records == ()
    assert pages.frame["pages"]["pages"]["1"].records == (("2.0", "a", "1", False, 0),)
    assert pages.index == index.index + 1


def test_a_compacted_past_is_refused() -> None:
    """After a compaction, reads before it are rejected with etcd's message, and the pages have
    gaps.
    """
    last = run_commands(STORY)[-1]
    assert (last.kind, last.detail["message"]) == (
        "refused",
        "etcdserver: mvcc: required revision has been compacted",
    )
    assert last.frame["pages"]["pages"]["1"].holes == ("3.0",)


def test_the_same_story_is_the_same_trace() -> None:
    """The same story always has the same digest, and a different page size gives a different
    one.
    """
    assert (
        run_commands(STORY).digest()
        == run_commands(STORY).digest()
        != run_commands(STORY, page_records=2).digest()
    )


def test_a_story_survives_a_file(tmp_path: Path) -> None:
    """A story is the same after it is saved and loaded."""
    trace = run_commands(STORY)
    path = tmp_path / "story.trace"
    trace.save(path)
    assert Trace.load(path).digest() == trace.digest()


def test_splits_are_told() -> None:
    """If a node or a page is full, it splits, and the step says so."""
    trace = run_commands([f"put k{number} x" for number in range(6)], order=4, page_records=4)
    assert [step.detail["splits"] for step in trace if step.kind == "index_change"].count(1) >= 1
    assert [step.detail["splits"] for step in trace if step.kind == "pages_append"].count(1) == 1


@pytest.mark.parametrize(
    ("lines", "order", "error"),
    [("dance", 4, CommandError), ("put a 1", 2, OrderError), ("put", 4, CommandError)],
)
def test_what_cannot_be_told_is_refused(lines: str, order: int, error: type[Exception]) -> None:
    """An invalid command and invalid tree sizes are rejected with one sentence."""
    with pytest.raises(error, match="expected"):
        run_commands(lines, order=order)
    with pytest.raises(PageSizeError):
        run_commands("put a 1", page_records=0)


@pytest.mark.parametrize(("order", "page_records"), [(3, 2), (4, 4)])
def test_a_frame_after_a_write_equals_the_whole_frame(order: int, page_records: int) -> None:
    """Reading only the changed paths gives the frame of the whole store, in the same order."""
    rng = Random(order + page_records)
    store = Store(order=order, page_records=page_records, traced=True)
    lines, replay = [], Replay(order=order, page_records=page_records)
    for _ in range(80):
        one, two, three = (f"k{number}" for number in rng.sample(range(40), 3))
        choices = [f"put {one} x"] * 6 + [
            f"txn then put {one} y and put {two} y and put {three} y"
        ] * 2
        choices += [f"delete {one} prefix"] * 2 + [f"compact {store.revision}"]
        lines.append(rng.choice(choices))
        with suppress(EtcdError):
            store.handle(parse(lines[-1]))
        frame = replay.run(lines)[-1].frame.without("walk", "txn")
        assert json.dumps(frame) == json.dumps(store_frame(store))


def test_a_watch_gets_the_same_events_as_in_a_cluster() -> None:
    """A watch reports past and later changes of its keys, unless its start is compacted."""
    script = "put a 1; put b 1; delete a; watch a from 1; compact 4; watch a from 1; watch b"
    script += "; put a 2; put b 2"
    columns = ["command", "outcome", "result", "events"]
    table = run_commands(script).to_dataframe("requests")[columns]
    assert table.equals(etcd.simulate(script).to_dataframe("requests")[columns])
    assert table.result[3] == "PUT a 1, DELETE a, PUT a 2"
    assert table.outcome[5] == "rejected"


def test_a_watch_names_its_records_also_after_an_undo() -> None:
    """The answer has the watch's records, and none that an earlier watch has received."""
    lines = ["watch b", "put a 1", "put b 1", "put a 2"]
    replay = Replay()
    replay.run([*lines, "get a"])
    answer = replay.run([*lines, "watch a from 1"])[-1]
    assert answer.frame.walk.revisions == ("2.0", "4.0")
    assert "returns 2 past events" in caption(answer).en


def test_a_compaction_removes_records_and_writes_none() -> None:
    """Of three versions, the one at the compacted revision and the later one stay."""
    run = run_commands("put a 1; put a 2; put a 3; compact 3")
    written = run.where("pages_append")[-1].detail
    assert (written.revisions, written.removed) == (("4.0",), 0)
    compacted = run.where("pages_compact")[0].detail
    assert (compacted.revisions, compacted.removed) == ((), 1)


def test_a_transaction_is_in_the_frames_from_its_question_to_its_answer() -> None:
    """The comparison and the answer each add to it, and the next command removes it."""
    run = run_commands("txn if version a = 0 then put a 1; get a")
    asked, compared, answered = (
        run.where(kind)[0].frame.txn for kind in ("ask", "compare", "answer")
    )
    assert asked is not None
    assert asked != compared != answered
    assert run[-1].frame.txn is None


def test_a_replaced_command_leaves_no_steps_behind() -> None:
    """The new command has fewer steps than the old one."""
    replay = Replay()
    replay.run("put a 1; put b 2")
    replay.run("put a 1; get c; get a")
    assert replay.run("put a 1; get c") == run_commands("put a 1; get c")


def test_a_replaced_command_does_not_report_earlier_splits() -> None:
    """The store has repeated them to get back to its state."""
    puts = [f"put {key} 1" for key in "abcde"]
    replay = Replay()
    replay.run([*puts, "get a"])
    detail = replay.run([*puts, "put a 2"]).where("index_change")[-1].detail
    assert detail.splits == 0
