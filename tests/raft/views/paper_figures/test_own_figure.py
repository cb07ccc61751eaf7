"""The figure of a situation shows what was given, legibly, and answers only on request."""

import pytest
from support import raft_states
from support.legibility import Eye, faults

from k8sedu import raft
from k8sedu.raft.views import situation_figure
from k8sedu.raft.views.election.film import film

SHEETS = [
    raft_states.FIGURE_7,
    raft_states.FIGURE_8C,
    "节点甲：1，1，1200（任期 1200）；Server 2：1、1；丙：空；宕机：丙",
    "server1: 1 2; server2: 1; server3: 1 2",
]


@pytest.mark.parametrize("text", SHEETS)
def test_rows_are_the_given_servers(text):
    """Names, order and terms are those of the sheet, and no answer is shown."""
    scene = situation_figure(text).scene
    for row, server in enumerate(raft.Situation(text).servers):
        assert scene.find(f"name/{row}").text == server.name
        boxes = [f"log/{row}/{index}" for index in range(1, len(server.log) + 1)]
        assert tuple(int(scene.find(f"{box}/term").text) for box in boxes) == server.log
    assert not any(shape.dashed or shape.id.startswith("votes") for shape in scene.shapes)


@pytest.mark.parametrize("text", SHEETS)
def test_the_answers_are_drawn_legibly(text):
    """Dashes, crosses and verdicts agree with the answers; no text overlaps or is cut."""
    exam = raft.Situation(text)
    scene = situation_figure(exam, answers=True).scene
    ids = {shape.id for shape in scene.shapes}
    for row, server in enumerate(exam.servers):
        assert scene.find(f"votes/{row}").text.en.startswith("yes") == (
            server.name in exam.electable
        )
        for index, term in enumerate(server.log, start=1):
            status = exam.fate(index=index, term=term).status
            assert scene.find(f"log/{row}/{index}").dashed == (status in ("open", "doomed"))
            assert (f"log/{row}/{index}/never" in ids) == (status == "doomed")
    for eye in (Eye(0, "light", "en"), Eye(0, "dark", "zh")):
        assert list(faults(scene, eye)) == []


def test_the_animation_begins_with_the_whole_logs_and_the_leader():
    """The first step of Figure 7 folds no entry, and no caption of its slides has a gap."""
    document = film(raft.simulate(situation=raft_states.FIGURE_7, duration_ms=150))
    first = document.frames[0].scene
    assert first.title.en == "leader leads term 8"
    entries = [shape for shape in first.shapes if shape.id.startswith("entry/")]
    assert len(entries) == sum(len(each.log) for each in raft.Situation(SHEETS[0]).servers)
    captions = [frame.scene.caption.en for frame in document.lecture.frames]
    assert "**f drops entries 4–11:** the leader’s log differs." in captions


def test_a_committed_entry_without_a_command_is_named():
    """The leader of Figure 8 (c) commits its last entry, which has only an index and a term."""
    sheet = "S1: 1 2 4, leader; S2: 1 2; S3: 1 2; S4: 1; S5: 1 3, crashed"
    document = film(raft.simulate(situation=sheet, duration_ms=150))
    caption = document.lecture.frames[-2].scene.caption
    assert caption.en.startswith("**Entries 1–3 are committed:**")
    assert caption.zh.startswith("**条目 1–3 已提交")
