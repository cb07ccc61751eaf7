"""The animation of term and revision agrees with the run that it shows, and is legible."""

import re
from dataclasses import replace
from functools import cache
from random import Random

import pytest
from support.picture_laws import broken, said, shown
from support.term_labels import untrue

from k8sedu import etcd
from k8sedu.etcd.views.term_revision.film import PeriodError, term_film
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.shapes import Circle, Rect
from k8sedu.trace import Step, Trace

SEEDS = range(6)
FAULT_STEPS = {"crash", "restart", "pause", "resume", "partition", "heal", "slow_disk"}
FAULT_STEPS |= {"client_crash", "network"}
LONG_KEYS = ("a", "/registry/pods/default/a-very-long-name", "中文 的键")


@cache
def run_of(seed: int) -> Trace:
    """Return a run with random size, clients and faults, in which n1 leads at first."""
    random = Random(seed)
    size = (3, 5, 1, 4, 9, 2)[seed % 6]
    names = [f"n{number + 1}" for number in range(size)]
    faults = ["at 0 timeout n1"]
    for at_ms in (1_500, 3_700, 6_100):
        who, until_ms = random.choice(("n1", *names)), at_ms + random.randrange(500, 2_800)
        rest = " ".join(name for name in names if name != who) or "c1"
        faults += random.choice(
            (
                [f"at {at_ms} crash {who}", f"at {until_ms} restart {who}"],
                [f"at {at_ms} crash {who}", f"at {until_ms} restart {who}"],
                [f"at {at_ms} pause {who} until {until_ms}"],
                [f"at {at_ms} partition {who} | {rest} until {until_ms}"],
                [f"at {at_ms} slow_disk {who} takes 300 until {until_ms}"],
                [f"at {at_ms} loss 0.3 until {until_ms}", f"at {until_ms} crash c2"],
            )
        )
    clients = etcd.Clients(
        writers=2,
        keepers=seed % 2,
        keys=LONG_KEYS,
        retries=seed % 3 == 0,
        timeout_ms=900,
        think_ms_max=random.choice((250, 900)),
    )
    return etcd.simulate(
        size=size,
        seed=seed,
        duration_ms=9_000,
        clients=clients,
        faults=faults,
        snapshot_count=random.choice((0, 5)),
        check=False,
    )


@cache
def film_of(seed: int) -> Document:
    """Return the animation of a random run."""
    return term_film(run_of(seed))


def applied(trace: Trace, time_us: int) -> dict[int, Step]:
    """Return the step that first applied each entry, up to a time."""
    steps = reversed(trace.between(0, time_us + 1))
    return {step.detail["index"]: step for step in steps if "changed" in step.detail}


def settled(film: Document) -> list[Frame]:
    """Return the last frame of each instant, except for frames that only open a window."""
    frames = {frame.time_us: frame for frame in film.frames}
    return [frame for frame in frames.values() if frame.kind not in ("start", "window")]


def words_of(frame: Frame) -> str:
    """Return the headline and the sentence of a frame."""
    return " | ".join(text_at(each, 0, "en") for each in (frame.scene.title, frame.scene.caption))


@pytest.mark.parametrize("seed", SEEDS)
def test_any_run_is_legible(seed: int) -> None:
    """No text overlaps, is cut or is empty, on a page, a slide or a phone."""
    assert broken(film_of(seed), most=3) == []


@pytest.mark.parametrize("seed", SEEDS)
def test_the_three_numbers_are_those_of_the_run(seed: int) -> None:
    """Each step shows the last applied index, its revision, and the latest leader's term. Without
    a leader, it shows the highest term.
    """
    trace = run_of(seed)
    for frame in settled(film_of(seed)):
        entries = applied(trace, frame.time_us)
        won = [step for step in trace.where("become_leader") if step.time_us <= frame.time_us]
        revision = max((step.detail["revision"] for step in entries.values()), default=1)
        texts = {name: frame.scene.find(f"now/{name}").text for name in ("index", "revision")}  # type: ignore[attr-defined]  # labels
        assert texts == {"index": str(max(entries, default=0)), "revision": str(revision)}
        nodes = trace.at(frame.time_us).expect_frame()["nodes"]
        term = max(node["term"] for node in nodes.values())
        leader = nodes[won[-1].actor] if won else None
        if leader and (leader["role"], leader["status"]) == ("leader", "up"):
            term = leader["term"]
        if term:
            assert frame.scene.find("now/term").text == str(term)  # type: ignore[attr-defined]  # a label


@pytest.mark.parametrize("seed", SEEDS)
def test_marks_entries_and_lanes_agree_with_the_run(seed: int) -> None:
    """Faults and elections are marked once they have happened. A dot is hollow exactly if its entry
    changed nothing, and a lane shows its member's revision.
    """
    trace = run_of(seed)
    for frame in settled(film_of(seed))[::-4]:
        axis, shapes = frame.scene.axis, shown(frame)
        assert axis is not None
        past = trace.between(axis.start_us, frame.time_us + 1)
        marked = {int(name.split("/")[1]) for name in shapes if name.startswith("fault/")}
        assert marked == {step.time_us for step in past if step.kind in FAULT_STEPS}
        for step in past:
            assert step.kind != "become_leader" or f"leader/{step.time_us}/{step.actor}" in shapes
        entries = applied(trace, frame.time_us)
        for name, shape in shapes.items():
            if name.startswith("step/") and isinstance(shape, Circle):
                step = entries[int(name.rpartition("-")[2])]
                assert shape.x == axis.x(step.time_us)
                assert (shape.fill == "ink") == step.detail["changed"]
        for name, text in said(frame).items():
            if found := re.fullmatch(r"lane/(n\d)/(\d+)/(revision|away)", name):
                node = trace.at(int(found[2])).expect_frame()["nodes"][found[1]]
                assert re.findall(r"\d+", text) in ([], [str(node["revision"])]), name
                assert text.startswith("down") == (node["status"] == "stopped"), name


@pytest.mark.parametrize("seed", SEEDS)
def test_headlines_and_sentences_are_true(seed: int) -> None:
    """What a step says about entries, members and quorums holds in the run at that time."""
    trace = run_of(seed)
    for frame in settled(film_of(seed)):
        text, state = words_of(frame), trace.at(frame.time_us).expect_frame()
        entries, nodes = applied(trace, frame.time_us), state["nodes"]
        if found := re.search(r"makes revision (\d+) \|.*ntry (\d+)", text):
            detail = entries[int(found[2])].detail
            assert (detail["changed"], detail["revision"]) == (True, int(found[1])), text
        if found := re.search(r"Entry (\d+) makes no revision", text):
            assert not entries[int(found[1])].detail["changed"], text
        if found := re.search(r"sent to (n\d), which is (down|paused)", text):
            assert nodes[found[1]]["status"] == found[2].replace("down", "stopped"), text
        if found := re.search(r"(n\d) knows no leader", text):
            assert nodes[found[1]]["leader"] is None, text
        if found := re.search(r"(n\d) cannot reach a quorum", text):
            up = [name for name, node in nodes.items() if node["status"] == "up"]
            reached = [name for name in up if (found[1], name) not in state["blocked"]]
            assert 2 * len(reached) <= len(nodes), text
        if found := re.search(r"(n\d) catches up, from revision \d+ to (\d+)", text):
            assert nodes[found[1]]["revision"] == int(found[2]), text
            assert nodes[found[1]]["consistent_index"] == max(entries), text
        if found := re.search(r"(?:Members|Servers) running: (\d) of (\d)", text):
            up = [node for node in nodes.values() if node["status"] == "up"]
            assert (len(up), len(nodes)) == (int(found[1]), int(found[2])), text


@pytest.mark.parametrize("seed", SEEDS)
def test_labels_stand_on_what_they_describe(seed: int) -> None:
    """Lanes, bars and the band say what is true at their place, on a page and on a phone."""
    film = film_of(seed)
    phone = replace(film, frames=tuple(film.phone or ()), phone=None)
    for frame in (*settled(film)[::-3], *settled(phone)[::-7]):
        assert list(untrue(frame, run_of(seed))) == []


def test_writes_that_wait_together_share_a_bar() -> None:
    """After a lost quorum, three writes wait; the two that are not abandoned commit together."""
    faults = ["at 0 timeout n1", "at 2000 crash n2", "at 3000 crash n3", "at 6500 restart n2"]
    run = etcd.simulate(clients=2, seed=3, faults=faults)
    film = term_film(run)
    assert "3 writes wait up to 2 s" in said(film.frames[-1]).values()
    assert (
        "Entries 9 to 11 raise the revision from 6 to 7"
        " | They are committed together. Entries that change the data: 1 of 3."
    ) in map(words_of, film.frames)
    assert [fault for frame in settled(film) for fault in untrue(frame, run)] == []


@pytest.mark.parametrize(("size", "note"), [(3, "per member"), (5, "3 of 5 shown")])
def test_a_slide_says_if_it_leaves_out_members(size: int, note: str) -> None:
    """A slide has three lanes, and the member that fails has one of them."""
    slides = story(f"at 900 crash n{size}", size=size).lecture
    assert slides is not None
    texts = said(slides.frames[-1])
    assert {"n1", "n2", f"n{size}", note} <= set(texts.values())


def story(*faults: str, size: int = 3, check: bool = True) -> Document:
    """Return the animation of a run in which n1 leads, and c1 is connected to n2."""
    first = ["at 0 timeout n1", 'at 50 request "use n2" to c1', 'at 500 request "put a 1" to c1']
    clients = etcd.Clients(guests=1, timeout_ms=2_500, retries=True)
    lines = [*first, *faults]
    return term_film(
        etcd.simulate(size=size, duration_ms=6_000, clients=clients, faults=lines, check=check)
    )


def test_a_crash_a_gap_a_waiting_write_and_a_member_that_catches_up() -> None:
    """The last step shows the whole story, and the shapes of one entry light up together."""
    film = story("at 1000 crash n1", 'at 1200 request "put b 1" to c1', "at 5000 restart n1")
    texts = set(said(film.frames[-1]).values())
    assert {"no leader", "put b waits 2.5 s", "n2 forwards to dead n1"} <= texts
    assert "client times out after 2.5 s" in texts
    assert {"a new leader’s empty entry:", "down, stays at 2", "catches up →"} <= texts
    linked = [name.split("/")[0] for name in shown(film.frames[-1]) if name.endswith("#entry-4")]
    assert sorted(linked) == ["entry", "guide", "lane", "lane", "lane", "step", "wait", "write"]
    gap = next(each for name, each in shown(film.frames[-1]).items() if name == "gap/1000000/crash")
    axis, elected = (
        film.frames[-1].scene.axis,
        [f for f in film.frames if f.kind == "become_leader"],
    )
    assert isinstance(gap, Rect)
    assert axis is not None
    assert (gap.x, gap.w) == (axis.x(1_000_000), axis.x(elected[1].time_us) - axis.x(1_000_000))
    assert "put b waits 2.5 s" not in said(elected[1]).values(), "it is still waiting"


@pytest.mark.parametrize(("size", "waits"), [(4, True), (5, False)])
def test_half_of_the_members_is_no_quorum(size: int, *, waits: bool) -> None:
    """With two members down, a write waits in a cluster of four, but not in one of five."""
    film = story("at 900 crash n3", "at 900 crash n4", 'at 950 request "put b 1" to c1', size=size)
    assert any("n1 cannot reach a quorum" in words_of(frame) for frame in film.frames) == waits


def test_a_revision_that_falls_is_not_denied() -> None:
    """If a stale member forms a new cluster, the last headline says that the revision fell."""
    writes = [f'at {at_ms} request "put b 1" to c1' for at_ms in (1_200, 1_400)]
    lost = ["at 2000 crash n1", "at 2000 crash n2", "at 2100 force_new_cluster n3"]
    film = story("at 1000 crash n3", *writes, *lost)
    assert words_of(film.frames[-1]).startswith("The run ends here: an invariant is violated")
    film = story("at 1000 crash n3", *writes, *lost, check=False)
    assert words_of(film.frames[-1]).startswith("Committed entries were lost, so the revision fell")


def test_a_long_run_keeps_a_crash_and_its_election_in_one_window() -> None:
    """Wherever the crash falls in a busy run, it is still in view when the next leader wins."""
    for at_ms in (3_900, 4_900):
        faults = ["at 0 timeout n1", f"at {at_ms} crash n1"]
        run = etcd.simulate(duration_ms=9_000, clients=4, faults=faults, frames=False)
        elected = [frame for frame in term_film(run).frames if frame.kind == "become_leader"][-1]
        assert elected.scene.axis is not None
        assert 0 < elected.scene.axis.start_us < at_ms * 1000


def test_a_run_in_which_nothing_happens() -> None:
    """A run that ends before its first election is drawn, and an empty time range is refused."""
    run = etcd.simulate(duration_ms=500)
    assert words_of(etcd.views.play(run, "terms").film.frames[-1]).startswith("No leader")
    with pytest.raises(PeriodError, match="expected a part of the run, which lasts 500 ms"):
        etcd.views.play(run, "terms", start_ms=600)


def test_a_lost_campaign_does_not_deny_that_its_term_has_a_winner() -> None:
    """The isolated n1 campaigns in term 2 after another member has won that term."""
    run = etcd.simulate("at 0 timeout n1; at 4s isolate n1", pre_vote=False, duration="9s")
    rows = run.play("terms").film.frames[-1].scene.description
    description = " ".join(row.text.en for row in rows)
    assert "becomes the leader in term 2" in description
    assert "a member starts term 2 without reaching a quorum" in description
