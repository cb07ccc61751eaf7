"""A walkthrough has one calm layout, which is complete, true and legible in every form."""

import re
from dataclasses import replace
from functools import cache

import pytest
from support.legibility import Eye, faults
from support.picture_laws import said, shown

from k8sedu import K8sEduError, Say, borg, etcd, kube, raft, scheduler, service
from k8sedu.stage.export import Pages
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.stage.scenes.zoom import zoom_of
from k8sedu.stage.widgets.player import Player
from k8sedu.stage.widgets.showing import HINT

pytestmark = pytest.mark.filterwarnings("ignore:the sentence .* but the picture has none")

ROOM = 1200, 535
"""What a slide of 1280 px has for a picture, between a heading and a sentence."""
PT_PER_PX = 0.75
RUNS = {
    "raft": lambda: raft.simulate(
        "at 0 timeout n1; at 100 request x=1; at 300 partition n1", size=5, duration=700
    ),
    "etcd": lambda: etcd.simulate(
        "at 2s grant 1 9; at 3s put door open lease 1; at 4s crash leader; at 7s get door",
        duration="8s",
    ),
    "borg": lambda: borg.simulate(
        borg.small_cell.workload(), seed=borg.small_cell.SEED, duration="2s"
    ),
    "scheduler": lambda: scheduler.simulate(duration="1s"),
    "service": lambda: service.simulate("at 500 kill web-1", nodes=2, duration="1s"),
    "kube": lambda: kube.simulate("kubectl create deployment web --image=nginx", duration="8s"),
}
PICTURES = [
    ("raft", "election", "end"),
    ("etcd", "terms", "end"),
    ("etcd", "trees", "end"),
    ("etcd", "leases", "end"),
    ("etcd", "requests", "end"),
    ("borg", "scheduling", "place"),
    ("scheduler", "scheduling", "place"),
    ("service", "routing", "end"),
    ("kube", "follow", "end"),
]


@cache
def simulate(name):
    return RUNS[name]()


def list_forms(player):
    """Return the frames of the sentences on a page, a slide and a phone."""
    film = player.film
    steps = list(player.captions())
    return [
        [form[step] for step in steps] for form in (film.frames, film.lecture.frames, film.phone)
    ]


def show_alone(run, view, part, at):
    """Return what one part says in each form."""
    player = run.walkthrough([Say("So.", at=at, show=part)], view)
    return [said(frame) for (frame,) in list_forms(player)]


def measure_pt(frame):
    area = frame.scene.viewport
    return LETTER * PT_PER_PX * min(ROOM[0] / area.w, ROOM[1] / area.h)


@pytest.mark.parametrize(("name", "view", "at"), PICTURES)
def test_a_slide_has_each_part_in_large_letters(name, view, at):
    """No part alone is smaller than in the whole picture."""
    run = simulate(name)
    parts = run.parts(view)[:-2]
    alone = [Say(part, show=part, hide="all") for part in parts]
    player = run.walkthrough([Say("All.", at=at, show="all"), *alone], view)
    pages, slides, phones = list_forms(player)
    find_drawn = player.film.parts.find_drawn
    for page, slide in zip(pages[1:], slides[1:], strict=True):
        assert find_drawn(page.scene.shapes) <= find_drawn(slide.scene.shapes)
        if slide.scene.shapes:
            assert measure_pt(slide) >= measure_pt(slides[0]) >= 16
    for frame in (*slides, *phones):
        area = frame.scene.viewport
        scene = replace(frame.scene, height=area.y + area.h)
        assert not list(faults(scene, Eye(frame.time_us, "light", "en")))


def test_each_part_of_raft_alone_agrees_with_the_run():
    """The old leader is cut off, and still in its term."""
    run = simulate("raft")
    nodes = run[-1].frame.nodes
    winner = run.where("become_leader")[-1]
    for texts in show_alone(run, None, "terms", "end"):
        for name, node in nodes.items():
            assert texts[f"role/{name}/1"].endswith(f"term {node.term}")
    for texts in show_alone(run, None, "logs", "end"):
        entries = {f"entry/{n}/{row[1]}/{row[0]}/text" for n in nodes for row in nodes[n].log}
        assert {own for own in texts if own.startswith("entry/")} == entries
    for texts in show_alone(run, None, "votes", winner):
        row = f"votes/{winner.detail.term}/{winner.actor}/"
        voters = [own for own in texts if own.startswith(row) and own.endswith("/voter")]
        assert len(voters) == winner.detail.votes


@pytest.mark.parametrize(
    ("view", "part", "kind", "label"),
    [
        ("terms", "terms", "become_leader", "term {term}"),
        ("terms", "revisions", "put", "{revision}"),
        ("terms", "writes", "lease_grant", "grant {lease}"),
        ("terms", "members", "crash", "{actor}"),
        ("trees", "index", "put", "{key}"),
        ("trees", "backend", "put", "{key}"),
        ("leases", "leases", "lease_grant", "Lease {lease}"),
        ("leases", "keys", "put", "{key}"),
        ("leases", "leader", "become_leader", "{actor}"),
        ("requests", "values", "put", "revision {revision}"),
        ("requests", "leases", "lease_grant", "TTL {ttl_s} s"),
        ("requests", "faults", "crash", "{actor} crashes"),
    ],
)
def test_each_part_of_etcd_alone_agrees_with_the_run(view, part, kind, label):
    """It names the last step of its kind."""
    run = simulate("etcd")
    step = run.where(kind)[-1]
    for texts in show_alone(run, view, part, "end"):
        phrases = {phrase for text in texts.values() for phrase in re.split(" · | leads", text)}
        assert label.format(actor=step.actor, **step.detail) in phrases


@pytest.mark.parametrize("name", ["borg", "scheduler"])
def test_the_nodes_alone_have_what_was_just_placed(name):
    """It is not only in the part that shows the placement."""
    run = simulate(name)
    step = run.where("place")[0]
    placed = step.detail.get("pod", step.detail.task).removeprefix("default/").partition("/")[0]
    for texts in show_alone(run, None, "nodes", step):
        on_node = [text for own, text in texts.items() if f"/{step.detail.machine}/" in own]
        assert any(text.startswith(placed) for text in on_node)


def test_the_endpoints_alone_agree_with_the_run():
    """The killed Pod has left the EndpointSlice."""
    run = simulate("service")
    step = run.where("endpoints_changed")[-1]
    pods = step.frame.pods
    listed = {n for n in pods if any(f"{pods[n].ip}:" in str(e) for e in step.detail.endpoints)}
    assert len(listed) == len(pods) - 1
    for texts in show_alone(run, None, "endpoints", step):
        assert set(texts.values()) & set(pods) == listed


def test_a_lone_band_of_terms_is_low():
    """The axis and the playhead move up to it."""
    player = simulate("etcd").walkthrough([Say("So.", at="end", show="terms")], "terms")
    for (frame,) in list_forms(player):
        assert frame.scene.viewport.h < 150
        assert frame.scene.axis.bottom == frame.scene.find("axis/playhead").y2 < 125


def test_a_vote_leaves_the_ring_in_its_place():
    """The zoom changes little, although two panels come."""
    sentences = [
        Say("One.", at=200, show="servers"),
        Say("Two.", show="logs"),
        Say("Three.", at="become_candidate", show="votes"),
    ]
    for frames in list_forms(simulate("raft").walkthrough(sentences)):
        assert len({(shown(f)["node/n3"].x, shown(f)["node/n3"].y) for f in frames}) == 1
        assert zoom_of(frames[0].scene).scale < 1.35 * zoom_of(frames[-1].scene).scale


@pytest.mark.parametrize(
    ("name", "view"), [("raft", None), ("etcd", "terms"), ("etcd", "leases"), ("etcd", "requests")]
)
def test_all_sentences_have_one_time_axis(name, view):
    """It runs on a little, unless the author sets it. Steps before `start` do not count."""
    run = simulate(name)
    first, second = (step.time_us for step in run.where("become_leader"))

    def find_periods(player):
        return {frame.scene.axis[:2] for frames in list_forms(player) for frame in frames}

    sentences = ["Before.", Say("After.", at=second / 1000)]
    ((_, end_us),) = find_periods(run.walkthrough(sentences, view))
    assert second < end_us < 1.2 * second
    period = first + 1_000, second + 50_000
    limits = {"start": period[0] / 1000, "end": period[1] / 1000}
    player = run.walkthrough(["Before.", Say("{term}", at="become_leader")], view, **limits)
    assert find_periods(player) == {period}
    assert list(player.captions().values()) == ["Before.", "2"]
    with pytest.raises(K8sEduError, match="the end, at"):
        run.walkthrough([Say("Late.", at=run.duration_us / 1000)], view, **limits)


@pytest.fixture(scope="module")
def talk():
    sentences = [
        Say("Servers.", at=90, show="servers"),
        Say("It copies.", at=120, show="logs"),
        Say("The answer.", show="votes", answer=True),
    ]
    return simulate("raft").walkthrough(sentences)


def test_a_sentence_comes_with_its_motion(talk):
    """So does an edited one, also on slides. Videos are made of these pages."""
    _, second, _ = talk.captions()
    edited = talk.edit(captions={second: "Copied."}).short()
    for player, text in ((talk, "It copies."), (edited, "Copied.")):
        pages = Pages(player.film)
        assert [pages.page(step).caption for step in (0, 1, second)] == ["Servers.", text, text]
        assert player.film.frames[1].scene.caption == player.film.frames[second].scene.caption


def test_a_notebook_stores_the_fullest_step_before_the_answer(talk):
    """Its text does not give the answer away either."""
    output, _ = talk._repr_mimebundle_()
    assert output["image/svg+xml"] == talk.still(list(talk.captions())[1])
    assert output["text/plain"].endswith(f"It copies.\n{HINT.en}")


def test_only_the_build_of_a_page_stores_the_slides(talk, monkeypatch):
    """They would double a saved lesson."""
    assert "lecture" not in talk._encode_output()
    monkeypatch.setattr(Player, "outputs_become_pages", True)
    assert len(talk._encode_output()["lecture"]["frames"]) == len(talk.film.frames)
