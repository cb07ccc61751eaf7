"""A long run appears with its key steps, and the other steps are drawn on request."""

from dataclasses import replace
from functools import cache

import pytest
from support.subjects import SUBJECTS

from k8sedu import compare, limits
from k8sedu.stage import Circle, Document, Frame, Player, Scene
from k8sedu.stage.animation import partial
from k8sedu.stage.animation.document import FramesOnDemand
from k8sedu.stage.animation.long_runs import find_key_steps, is_long
from k8sedu.stage.browser import stretches
from k8sedu.stage.browser.decoding import decode
from k8sedu.stage.browser.embedding import read_page_part
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.scenes.zoom import is_inside


@pytest.fixture
def all_runs_long(monkeypatch):
    monkeypatch.setattr(limits.LONG_RUN, "most", 2)
    monkeypatch.setattr(stretches, "STRETCH", 7)
    monkeypatch.setattr(partial, "SAMPLE", 1)


@cache
def simulate_briefly(name):
    subject = SUBJECTS[name]
    return subject.simulate(**{"duration": subject.duration} if subject.duration else {})


def read_output(player):
    return read_page_part(player._repr_mimebundle_()[0]["text/html"])


def ask_for(player, step):
    answers = []
    player.send = answers.append
    player._handle_browser_message(player, {"stretch": step, "words": 0, "for_phone": False}, [])
    return answers[0]


def list_pictures(encoded):
    """Return what each frame shows. The order of shapes depends on the other frames of a film."""
    return [
        (
            frame.time_us,
            replace(frame.scene, shapes=()),
            {shape for shape in walk(frame.scene.shapes) if not hasattr(shape, "shapes")},
        )
        for frame in decode(encoded).frames
    ]


def check_pieces(play):
    """Check that the output and the stretches, asked for backward, agree with the whole film."""
    pictures = list_pictures(play().encoded(with_phone=False))
    player = play()
    output = read_output(player)
    key_steps = find_key_steps(player.film)
    assert list_pictures(output) == [pictures[step] for step in key_steps]
    assert output["all_steps"] == len(pictures) == len(player.document["outline"]["moves"])
    assert "outline" not in output
    for first in reversed(range(0, len(pictures), stretches.STRETCH)):
        stretch = ask_for(player, first)["stretch"]
        assert list_pictures(stretch) == pictures[first : first + stretches.STRETCH]
    assert player.film.frames.drawn.keys() <= set(key_steps), "stretches are not kept"


@pytest.mark.parametrize("name", SUBJECTS)
def test_no_default_run_is_long(name):
    """`support.student` checks the same for every lesson."""
    subject = SUBJECTS[name]
    assert not is_long(subject.simulate().play(subject.view).film)


@pytest.mark.usefixtures("all_runs_long")
@pytest.mark.parametrize("name", SUBJECTS)
def test_the_pieces_make_the_whole_film(name):
    """This holds for every subject, and each slide has its key step."""
    run = simulate_briefly(name)
    view = SUBJECTS[name].view
    check_pieces(lambda: run.play(view))
    film = run.play(view).film
    key_times = {film.time_of(step) for step in find_key_steps(film)}
    assert key_times >= {slide.time_us for slide in film.lecture.frames}


@pytest.mark.usefixtures("all_runs_long")
def test_a_comparison_and_a_period_can_be_long():
    """Their frames are made from those of other films."""
    run = simulate_briefly("election")
    check_pieces(lambda: compare({"a": run, "b": run}).play(end="200ms"))
    film = simulate_briefly("borg").play(start="1s").film
    assert film.key_steps == {step for step, frame in enumerate(film.frames) if frame.is_key}


@pytest.mark.usefixtures("all_runs_long")
def test_hiding_parts_draws_only_a_sample():
    """No later frame is cut off, although the viewport was measured without it."""
    run = simulate_briefly("election")
    player = run.play(parts="servers, messages")
    read_output(player)
    assert sorted(player.film.frames.source.drawn) == find_key_steps(player.film)
    assert all(is_inside(frame.scene, frame.scene.viewport) for frame in player.film.frames)
    check_pieces(lambda: run.play(parts="servers, messages"))


def test_only_a_notebook_gets_the_key_steps_alone(monkeypatch):
    """A saved page has all steps, as has the output for a deck or a site."""

    def draw(step):
        return Frame(step, "tick", "", Scene(shapes=(Circle("dot", step, 0, 3),)))

    count = limits.LONG_RUN.most + 1
    frames = FramesOnDemand(range(count), draw)
    player = Player(Document(title="Dot", frames=frames, key_steps=frozenset({7})))
    assert len(read_output(player)["frames"]) == 3
    assert sorted(frames.drawn) == [0, 7, count - 1]
    assert player._plain_text().endswith("saved with its 3 key steps")
    assert "is not in the animation" in ask_for(player, count)["error"]
    assert len(read_page_part(player.to_html())["frames"]) == count
    monkeypatch.setattr(Player, "outputs_become_pages", True)
    assert len(read_output(Player(player.film))["frames"]) == count
