"""A walkthrough says its sentences at the right moments of the run, in every format."""

import re
from itertools import pairwise

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from pptx import Presentation
from support.picture_laws import said, shown

from k8sedu import K8sEduError, Say, Words, borg, etcd, raft, scheduler, service
from k8sedu.stage import Line, Token
from k8sedu.stage.animation.pacing import stops
from k8sedu.stage.browser.decoding import decode
from k8sedu.stage.browser.encoding import encode
from k8sedu.stage.export import Pages
from k8sedu.stage.export.playback import Playback

SENTENCES = [
    Say(Words("One is the **leader**.", "其中一个是**领导者**。"), at="250ms", show="servers"),
    Say("It sends heartbeats.", at="330ms", show="messages"),
    Say("Each resets a timer.", show="timers", focus="n2"),
    Say("<b>{actor}</b> crashes at {time}: {app: web} {{actor}}", at="crash"),
    Say("{actor} stands in term {term}.", at="become_candidate", show="votes"),
]
NAMES = st.lists(st.sampled_from(["servers", "timers", "votes", "terms", "timeline"]), max_size=2)


@pytest.fixture(scope="module")
def run():
    return raft.simulate("at 0 timeout n1; at 350ms crash n1", size=3, duration=700)


@pytest.fixture(scope="module")
def player(run):
    return run.walkthrough(SENTENCES)


def pauses(player):
    return [player.film.frames[step] for step in player.captions()]


def test_each_sentence_has_its_moment_and_its_values(run, player):
    """The candidate is the next one, not the first of the run."""
    step = run.where("become_candidate")[1]
    times_us = [250_000, 330_000, 330_000, 350_000, step.time_us]
    assert [frame.time_us for frame in pauses(player)] == times_us
    assert list(player.captions().values())[3:] == [
        "<b>n1</b> crashes at 350 ms: {app: web} {actor}",
        f"{step.actor} stands in term 2.",
    ]
    assert player.captions(language="zh")[0] == "其中一个是领导者。"
    assert said(pauses(player)[-1])[f"role/{step.actor}/role"] == "candidate"


def test_nothing_is_named_before_its_part(player):
    """Terms are never shown, so neither is the earlier election."""
    first, *_, last = (set(said(frame).values()) for frame in pauses(player))
    assert first == {"n1", "n2", "n3", "leader", "follower"}
    assert "Votes" in last
    assert any(" ms" in text for text in last)
    assert not [text for text in last if "term" in text or text == "for n1"]


def test_a_message_can_be_followed_and_leaves_an_arrow(run, player):
    """No heartbeat is in flight at the second sentence."""
    film = player.film
    flights = {}
    for frame, stop in zip(film.frames, stops(film), strict=True):
        for token in (shape for shape in frame.scene.shapes if isinstance(shape, Token)):
            flights[token.id] = flights.get(token.id, 0) + stop.move_ms
    arrivals = [s for s in run.between(250_000, 330_000) if s.kind == "receive_heartbeat"]
    assert len(arrivals) == 2
    for step in arrivals:
        assert flights[f"message/{step.detail.message}"] >= 500
        assert f"message/{step.detail.message}/trail" in shown(pauses(player)[1])
    assert not [own for own in shown(pauses(player)[3]) if "trail" in own]


def test_a_focus_dims_all_else_for_one_sentence(player):
    """Pages show what a reader sees."""
    _, _, focused, after, _ = Pages(player.film)
    for mark in (mark for mark in focused.marks if not mark.id.startswith("#")):
        assert (mark.opacity == 1) == ("/n2" in mark.id)
    assert {mark.opacity for mark in after.marks} == {1}


@settings(max_examples=8)
@given(st.lists(st.tuples(st.integers(0, 700), NAMES, NAMES), min_size=1, max_size=3))
def test_any_sentence_shows_a_piece_of_the_true_picture_on_its_page(run, choices):
    """Nothing is invented or cut off. Only the timeline differs, which has its own axis."""
    choices = sorted(choices)
    whole = run.play().film
    player = run.walkthrough(
        [Say("So.", at=at, show=show, hide=hide) for at, show, hide in choices]
    )
    pages = Pages(player.film)
    for (at, _, _), page, frame in zip(choices, pages, pauses(player), strict=True):
        true = whole.frame_at(at * 1000)._replace(time_us=at * 1000)
        for own, text in said(frame).items():
            if own.startswith(("node/", "role/", "votes/", "switch/")):
                assert text == said(true)[own]
        for mark in (mark for mark in page.marks if mark.kind in {"text", "circle"}):
            assert 0 < mark.x < pages.width
            assert 0 < mark.y < pages.height


def test_a_video_widens_smoothly(player):
    """The view starts close, and never moves back in."""
    scales = [zoom.scale for _, zoom in Playback(Pages(player.film)).plain_shots(20)]
    assert 1.1 < scales[0] / scales[-1] < 1.35
    assert all(0 <= before - after < 0.2 for before, after in pairwise(scales))


def test_the_sentences_are_the_titles_of_the_slides(player, tmp_path):
    """A deck's PPTX comes from the encoded film, which keeps pauses and zoom."""
    slides = Presentation(player.save(tmp_path / "talk.pptx")).slides
    assert [slide.shapes.title.text for slide in slides] == list(player.captions().values())
    again = decode(encode(player.film))
    assert stops(again) == stops(player.film)
    assert again.frames[0].scene.viewport == player.film.frames[0].scene.viewport


def test_each_of_several_steps_at_one_time_gets_its_own_picture():
    """Borg places a whole pass at one instant. `scoring` is only a step of the picture."""
    run = borg.simulate(borg.small_cell.workload(), seed=borg.small_cell.SEED, duration="6s")
    places = run.where("place")
    frames = pauses(run.walkthrough([Say("{task}", at="place")] * len(places)))
    for step, frame in zip(places, frames, strict=True):
        assert frame.scene.caption.en == frame.actor == step.detail.task
        assert said(frame)["landing/name"] == step.detail.machine
    player = run.walkthrough([Say("{actor}", at="scoring logs/0"), Say("{task}", at="place")])
    assert list(player.captions().values()) == ["logs/0", "logs/0"]


def test_a_part_that_is_empty_is_reported_and_has_no_heading():
    """The last picture is outside any scheduling cycle."""
    run = scheduler.simulate("at 990ms cordon m1", duration="1s")
    sentences = [Say("A.", at="pop", show="request"), Say("B.", at="end", show="scores")]
    with pytest.warns(UserWarning, match="'B.' shows scores, but the picture has none at 1 s"):
        first, last = pauses(run.walkthrough(sentences))
    assert "pill/rules/0" in said(first)
    assert "Score" not in said(last).values()


def test_every_stage_of_a_cycle_knows_its_pod():
    """Filter and Score are steps of the picture, and have no details of their own."""
    run = scheduler.simulate(duration="1s")
    player = run.walkthrough(
        [Say("{pod}", at=kind) for kind in ("pop", "filter", "score", "place")]
    )
    assert set(player.captions().values()) == {run.where("pop")[0].detail.pod.partition("/")[2]}


def test_rules_say_whose_they_are():
    """Another node's kube-proxy can catch up while these rules are still stale."""
    run = service.simulate("at 1s kill web-1", nodes=2, duration="2s")
    player = run.walkthrough([Say("Rules.", at="kill", show="rules")], node="node-2")
    assert said(pauses(player)[0])["node/name"] == "node-2"


def test_the_next_put_is_another_write():
    """Every member applies each write, but the picture shows it once."""
    run = etcd.simulate("put a 1; put b 2", duration="3s")
    player = run.walkthrough([Say("{key} {revision}", at="put")] * 2, view="terms")
    assert list(player.captions().values()) == ["a 2", "b 3"]
    assert [said(frame)["now/revision"] for frame in pauses(player)] == ["2", "3"]


@pytest.mark.parametrize(
    ("sentence", "message"),
    [
        (Say("x", show="timer"), "no part 'timer', expected one of servers, messages, timers"),
        (
            Say("x", at="restart"),
            "no step 'restart' happens after 250 ms, expected a time or one of",
        ),
        (Say("x", at="crash n2"), "one of crash n1$"),
        (Say("x", at="1s"), "at is 1 s, .* the end, at 700 ms$"),
        (Say("x", at=100), "between the sentence before, at 250 ms,"),
        (
            Say("x", focus="timers"),
            "no 'timers' at this point; add show='timers'",
        ),
        (Say("{term}", at="crash"), re.escape("expected one of {time}, {actor}")),
        (Say(" "), "expected a text"),
        (7, "got 7, expected a text"),
        ("x" * 401, "the limit is 400 characters"),
    ],
)
def test_a_mistake_gets_one_sentence_that_lists_what_exists(run, sentence, message):
    """It names the sentence, too."""
    with pytest.raises(K8sEduError, match=f"^sentence 2: .*{message}"):
        run.walkthrough([SENTENCES[0], sentence])


def test_a_lost_message_ends_in_a_cross():
    """An arrow that stops halfway would look like a mistake in the picture."""
    run = raft.simulate("at 0 timeout n1; at 50ms block n1 to n2", size=3, duration=200)
    player = run.walkthrough([Say("So.", at="heartbeat_timeout", show="messages")])
    trails = [shape for own, shape in shown(pauses(player)[0]).items() if own.endswith("/trail")]
    lines = [shape for shape in trails if isinstance(shape, Line)]
    assert {line.label.en.split()[-1]: line.arrow for line in lines} == {"n2": False, "n3": True}
    (cross,) = (shape for shape in trails if shape not in lines)
    assert [(line.x2, line.y2) for line in lines if not line.arrow] == [(cross.x, cross.y)]
