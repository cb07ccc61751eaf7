"""What the lectures `borg_cell` and `raft_replication` say agrees with their pictures and runs."""

import re

import pytest

from k8sedu import raft
from k8sedu.borg.cluster_state.bands import BANDS
from k8sedu.language import using_language
from k8sedu.slides import catalogue
from k8sedu.web.pages.notebook import read
from tests.pictures.test_lecture_walkthroughs import read_picture, run_lecture

LAST_STEPS = {
    "borg_cell": {
        "consists of tasks": ["web/2 · prod", "report/1 · batch"],
        "manages the cell": ["scheduler", "its choices", "Borglet", "orders"],
        "the master tells the Borglet": ["put report/0 on m1", "report/0 starts"],
        "reads only what has changed": ["link shards", "changes: 2 lines"],
        "keep running without a master": [f"web/{number}" for number in range(9)],
        "m2 and m3 are feasible": [
            "m1 | no | constraint not met",
            "m2 | yes | api/0 | db/0",
            "m3 | yes | 4 cores | feasible",
            "needs 4 cores, 2 free",
        ],
        "16 cores are free": ["needs 6 cores, 4 free", "not feasible"],
        "keeps whole machines free": ["m1 | db/0", "m3 | 6 cores | feasible", "0 free"],
        "spread across racks": ["m1 | a | web/0 | crashed", "m3 | b | web/1"],
        "preempts a batch task": ["m1 | web/1 · prod | db/0", "pending: | report/1"],
        "never preempts production": [
            "cart/3 · prod",
            "300 can't preempt 200",
            "pending: | cart/4 | cart/5",
        ],
        "borrowing idle cores": [f"prod | web/{n} | 2 | batch | report/{n} | 5" for n in range(3)],
        "Only the batch tasks slow down": ["report/2 | 3 of 5", "report/2 throttled: out of CPU"],
        "a batch task is killed": ["report/1 killed at 20.0 s: out of memory", "m1 over time"],
    },
    "raft_replication": {
        "keeps a log": ["x=2 | t2", "x=2: on 3 of 3, committed"],
        "once a majority has the entry": ["n3, stopped", "committed 2 (2 of 3)", "returns 1"],
        "conflicts with the leader's": ["web=9 | db=2", "web=5: on 2 of 3, committed"],
        "Only n2 and n3 accept": ["t1 | t1 | t3 | t4 | " * 3 + "t1 | t1 | t1 | t1 | t2"],
        "one comparison": ["t1 | t1 | t2 | t4 | t4 | t1 | t1 | t2 | t3 | t1 | t1 | t2 | t4"],
        "backs up": ["reject 3", "reject 2", "prev 1, term 1", "ok, up to 4"],
        "n3, n4 and n5 lose entries": ["t3 | t3 | t5", "t3 | t3 | t4", "t2 | t2 | t2"],
        "its last term is older": ["t1 | t1 | t3 | t1 | t1 | t2 | t2 | t2"],
        "Figure 8": ["x=2: on 3 of 5, not known to be committed", "x=3 | t3"],
        "lost if n5 wins": ["x=2: on 1 of 5", "x=3: on 4 of 5"],
        "an entry of term 4": ["x=4 | t4", "x=4: on 3 of 5, committed", "x=3: on 1 of 5"],
        "redirects the client": ["try n2", "n2, leader", "returns 1"],
        "the command ran twice": ["n1 crashes", "retry", "x = 2", "returns 2"],
        "make retries safe": ["retry", "returns 1", "not x = 2"],
        "a direct switch": ["n2 | old: 3", "n3 | new: 5"],
        "takes two steps": ["old+new | new", "on 5 of 5, committed"],
        "a majority of the old members": [
            "term 2: no quorum",
            "n4 new | n4 | n3 | n5 | n4 old | n3",
        ],
        "raised the quorum to three": ["x=2: on 2 of 4, no majority"],
        "A learner": ["n4 | learner", "x=2: on 2 of 3, committed"],
    },
}
"""Lecture → words of a heading → texts that its last step shows, or does "not" show."""


def list_actors(run, kind: str) -> list[str]:
    return [step.actor for step in run.where(kind)]


def list_leaders(run) -> list[tuple[str, int]]:
    return [(step.actor, step.detail.term) for step in run.where("become_leader")]


@pytest.mark.parametrize("name", LAST_STEPS)
def test_the_last_step_shows_the_answer(name: str) -> None:
    """Every walkthrough is checked. A question is set up before its one marked answer."""
    walkthroughs = run_lecture(name).walkthroughs
    for heading, words in zip(walkthroughs, LAST_STEPS[name], strict=True):
        assert words in heading
        sentences = walkthroughs[heading]
        picture = read_picture(sentences[-1])
        for text in LAST_STEPS[name][words]:
            is_shown = text.removeprefix("not ") in picture
            assert is_shown != text.startswith("not "), (words, text, picture)
        assert not sentences[0].is_answer
        assert [frame.is_answer for frame in sentences].count(True) == heading.count("? → ")


def test_the_borgmaster_does_what_the_lecture_says() -> None:
    """The reports have 15 lines, and no task stops during a failover of 19 s."""
    lecture = run_lecture("borg_cell")
    assert lecture.variables["tour"].where("place")[-1].detail.machine == "m1"
    assert read_picture(lecture.find_sentence("10 entries")).count("log 10") == 5
    picture = read_picture(lecture.find_sentence("2 of 12 lines"))
    *reported, forwarded = map(int, re.findall(r"(\d+) lines", picture))
    assert (sum(reported), forwarded) == (12, 2)
    outage = lecture.variables["outage"]
    lost = outage.where("master_lost")[0]
    assert round((outage.where("master_ready")[-1].time_ms - lost.time_ms) / 1000) == 19
    for step in outage:
        if step.index >= lost.index:
            assert sum(len(borglet.tasks) for borglet in step.frame.more.borglets.values()) == 9


def test_the_load_spike_is_drawn_in_chinese() -> None:
    """The walkthrough finds its labels in that language, too."""
    with using_language("zh"):
        lecture = run_lecture.__wrapped__("borg_cell")
    assert "killed" not in read_picture(lecture.find_sentence("Two batch tasks"))
    assert "killed" in read_picture(lecture.find_sentence("After the spike"))


def test_the_table_has_the_bands_of_the_model() -> None:
    """Both languages give the same bounds."""
    for language in ("en", "zh"):
        cells = read(catalogue.find_deck_notebook("borg_cell", language)).cells
        (table,) = (cell.source for cell in cells if cell.id == "bands")
        rows = [line for line in table.splitlines() if line.startswith("| ")][1:]
        for row, band in zip(rows, BANDS, strict=True):
            bounds = [int(word) for word in row.split() if word.isdigit()]
            assert bounds == [band.lowest, band.highest][: 1 if band is BANDS[0] else 2]


def test_borrowers_are_throttled_or_killed() -> None:
    """The notes on the pictures prove nothing, so their numbers are read from the runs."""
    runs = run_lecture("borg_cell").variables
    web = runs["sharing"][-1].frame.more.estimates["web/2"]
    assert (web.usage.cpu, web.reservation.cpu) == (2_000, 2_500)
    throttled = [dict(step.detail.speed_percent) for step in runs["busy"].where("throttle")]
    assert throttled == [{f"report/{number}": 100 * 3 // 5} for number in (1, 0, 2)]
    (kill,) = runs["sale"].where("kill")
    assert (kill.time_ms, kill.detail.task, kill.detail.resource) == (20_000, "report/1", "memory")
    assert runs["sale"][-1].frame.tasks["report/1"].state == "running"
    memory = runs["sale"].to_dataframe("usage", resource="memory")
    before = memory[memory.time_ms < 11_500].iloc[-1]
    assert before.usage == 3 < before.reservation < before.limit == 12
    assert memory.limit.max() > memory.capacity.max() == 16


def test_the_named_followers_reject_and_lose_entries() -> None:
    """The last pictures show the logs before the repair, so the outcomes come from the runs."""
    runs = run_lecture("raft_replication").variables
    assert set(list_actors(runs["checking"], "refuse_entries")) == {"n4", "n5"}
    assert list_leaders(runs["mixed"]) == [("n1", 5)]
    assert list_actors(runs["mixed"], "refuse_vote") == ["n3"]
    assert set(list_actors(runs["mixed"], "truncate")) == {"n3", "n4", "n5"}
    for node in runs["mixed"][-1].frame.nodes.values():
        assert [entry.term for entry in node.log] == [1, 1, 3, 3, 5]
    assert list_actors(runs["election"], "refuse_vote") == ["n1", "n2"]
    assert list_leaders(runs["election"]) == []


def test_n5_wins_only_without_an_entry_of_term_4() -> None:
    """Both endings of Figure 8 have the same history, and n5 stands for term 5 in both."""
    runs = run_lecture("raft_replication").variables
    history = [("n2", 1), ("n1", 2), ("n5", 3), ("n1", 4)]
    assert list_leaders(runs["lost"]) == [*history, ("n5", 5)]
    assert list_actors(runs["lost"], "grant_vote")[-3:] == ["n2", "n3", "n4"]
    assert list_leaders(runs["safe"]) == history
    assert runs["safe"].where("become_candidate")[-1].detail.term == 5
    assert list_actors(runs["safe"], "refuse_vote")[-2:] == ["n2", "n3"]


def test_a_retry_is_in_the_log_twice() -> None:
    """Serial numbers change what the second entry does, but not the log."""
    runs = run_lecture("raft_replication").variables
    for name, value in (("twice", "2"), ("once", "1")):
        leader = runs[name][-1].frame.nodes.n3
        assert [entry.data for entry in leader.log if entry.data] == ["c1:1 x+=1"] * 2
        assert leader.machine["x"] == value


def test_a_membership_change_needs_the_stated_majorities() -> None:
    """Entry 3 is joint and entry 4 is not. The old majority can still elect a leader."""
    runs = run_lecture("raft_replication").variables
    assert (raft.quorum.majority(3), raft.quorum.majority(5)) == (2, 3)
    changes = [step.detail for step in runs["grown"].where("change_membership")]
    sizes = {(change.index, len(change.voters), len(change.outgoing)) for change in changes}
    assert sizes == {(3, 5, 3), (4, 5, 0)}
    assert set(list_actors(runs["joint"], "change_membership")) == {"n3", "n4", "n5"}
    assert list_leaders(runs["joint"].fork("at 145ms timeout n1")) == [("n3", 1), ("n1", 2)]
