import pickle
import re
from annotationlib import Format
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import cache
from inspect import signature
from pathlib import Path
from pkgutil import resolve_name
from typing import Any

import matplotlib.pyplot as plt
import networkx as nx
import pytest
from ipywidgets import HBox
from matplotlib.colors import to_hex
from matplotlib.text import Text
from support.part_laws import check_parts
from support.subjects import SUBJECTS, Subject

from k8sedu import K8sEduError, Trace, mesos
from k8sedu.etcd.views.lease.charts import lease_timeline
from k8sedu.etcd.views.term_revision.timelines import watch_lanes
from k8sedu.raft.views.plots.charts import term_timeline
from k8sedu.stage import Explorer
from k8sedu.stage.plots.ordinary_axes import title_of
from k8sedu.stage.scenes.theme import contrast
from k8sedu.stage.signatures import animation_of, chart_of
from k8sedu.trace.verbs import TABLES, VERB_OF, verbs_of
from k8sedu.trace.view_options import options_of

STORED = Path(__file__).parents[1] / "compat"


@pytest.fixture(autouse=True)
def close_figures() -> Iterator[None]:
    """Start and end without figures."""
    plt.close("all")
    yield
    plt.close("all")


@cache
def short_run(subject: Subject) -> Trace:
    return subject.simulate(duration=subject.duration) if subject.duration else subject.simulate()


def check_play(run: Trace, subject: Subject) -> None:
    start_ms = run.duration_us // 2000
    end_ms = start_ms * 3 // 2
    player = run.play(subject.view, start=start_ms, end=f"{end_ms}ms", title="Mine")
    assert all(start_ms <= frame.time_us / 1000 <= end_ms for frame in player.film.frames)
    assert all(">Mine<" in each.still(-1) for each in (player, player.short()))


def check_plot(run: Trace, subject: Subject) -> None:
    figure, (ax, other) = plt.subplots(2, sharex=True)
    assert run.plot(subject.view, ax=ax, title="Mine") is ax
    assert ax.get_title("left") + ax.get_title() == "Mine"
    ax.set_title("Another")
    assert ax.get_title("left") + ax.get_title() == "Another"
    if not subject.duration:
        return
    assert ax.get_xlabel() == "time (s)"
    assert other.get_xlim() == pytest.approx((0, run.duration_us / 1e6), abs=run.duration_us / 1e7)
    line = ax.axvline(0.3)
    other.set_xlim(0.2, 0.4)
    figure.draw_without_rendering()
    assert ax.bbox.size == pytest.approx(other.bbox.size)
    assert line.get_window_extent().x0 == pytest.approx(other.bbox.intervalx.mean())
    assert run.plot(subject.view, start=200, end="0.5s").get_xlim() == pytest.approx((0.2, 0.5))


def check_moment(run: Trace, subject: Subject) -> None:
    first, last = (run.plot(subject.view, at=at) for at in (0, run[-1]))
    assert [text.get_text() for text in first.texts] != [text.get_text() for text in last.texts]


def check_table(run: Trace, subject: Subject) -> None:
    table = run.to_dataframe(subject.table)
    assert len(table)
    assert table.equals(short_run(subject).to_dataframe(subject.table))


def check_graph(run: Trace, subject: Subject) -> None:
    graph = run.to_networkx(subject.view)
    assert graph.number_of_edges()
    assert set(nx.get_node_attributes(graph, "kind")) == set(graph)
    assert graph.edges == short_run(subject).to_networkx(subject.view, at=run[-1]).edges


def check_fork(run: Trace, subject: Subject) -> None:
    fork = run.fork(subject.change)
    assert 1 < run.fork_point(fork) < len(fork)
    assert fork.digest() == short_run(subject).fork(subject.change).digest()
    assert run.fork().digest() == run.digest()


def check_lab(run: Trace, subject: Subject) -> None:
    lab = run.lab(subject.view)
    assert isinstance(lab, Explorer)
    assert lab.still() == short_run(subject).lab(subject.view).still()


@pytest.mark.parametrize(
    "check", [check_play, check_plot, check_moment, check_table, check_graph, check_fork, check_lab]
)
@pytest.mark.parametrize("origin", ["fresh", "loaded"])
@pytest.mark.parametrize("name", SUBJECTS)
def test_every_verb_works_for_every_subject(
    name: str, origin: str, check: Callable[[Trace, Subject], None], tmp_path: Path
) -> None:
    """Each verb keeps the same laws for the seven kinds of run, also after saving and loading."""
    run = short_run(SUBJECTS[name])
    if origin == "loaded":
        run.save(tmp_path / "run.jsonl")
        run = Trace.load(tmp_path / "run.jsonl")
    check(run, SUBJECTS[name])


def calls_of(run: Trace) -> Iterator[tuple[Callable[[str], object], str]]:
    for name, view in verbs_of(run.system).views.items():
        for form, verb in VERB_OF.items():
            if getattr(view, form):
                yield getattr(run, verb), name


@pytest.mark.parametrize("name", [name for name in SUBJECTS if name != "terms"])
def test_a_view_works_without_frames_or_asks_for_them(name: str) -> None:
    """The error is ours, and names the frames."""
    run = short_run(SUBJECTS[name])
    bare = replace(run, steps=tuple(step._replace(frame=None) for step in run))
    errors = {}
    for verb, view in calls_of(bare):
        try:
            verb(view)
        except K8sEduError as error:
            errors[verb.__name__, view] = str(error)
    assert "frames" in errors["play", SUBJECTS[name].view]


@pytest.mark.parametrize("path", sorted(STORED.glob("*/traces/*")), ids=lambda path: path.name)
@pytest.mark.filterwarnings("ignore:this run cannot be repeated")
def test_runs_of_earlier_releases_have_the_verbs(path: Path) -> None:
    """Each one plays. Every other call works, or says in a sentence why it cannot."""
    run = Trace.load(path)
    assert run.play().film.frames
    for verb, argument in (*calls_of(run), (run.fork, "")):
        with suppress(K8sEduError):
            verb(argument)


@pytest.mark.parametrize("system", TABLES)
def test_a_table_names_functions(system: str) -> None:
    """No type checker reads these names. Every system has an animation."""
    verbs = verbs_of(system)
    paths = [verbs.fork, *(path for view in verbs.views.values() for path in view)]
    assert all(callable(resolve_name(path)) for path in paths if path)
    assert any(view.animation for view in verbs.views.values())


@pytest.mark.parametrize("system", TABLES)
def test_every_view_declares_its_signature_and_options(system: str) -> None:
    """The declared options are those that the function has besides the common ones."""
    common = {"ax", "start_ms", "end_ms", "title", "language", "theme"}
    for view in verbs_of(system).views.values():
        assert not view.animation or animation_of(resolve_name(view.animation))
        assert not view.chart or chart_of(resolve_name(view.chart))
        for path in filter(None, (view.animation, view.chart, view.table, view.lab)):
            function = resolve_name(path)
            _, *parameters = signature(
                function, annotation_format=Format.STRING
            ).parameters.values()
            named = {each.name for each in parameters if each.kind is not each.VAR_KEYWORD}
            declared = {*options_of(function).listed, *options_of(function).unlisted}
            assert named - declared <= (common if path in view[:2] else set()), path
            assert declared <= named or len(named) < len(parameters), path


@pytest.mark.parametrize("name", SUBJECTS)
def test_a_frame_is_drawn_only_when_it_is_read(name: str) -> None:
    """A still draws one frame. The order of drawing changes no frame, and each has its parts."""
    subject = SUBJECTS[name]
    run = short_run(subject).fork(subject.change)
    player = run.play(subject.view)
    frames = player.film.frames
    player.still(-1)
    assert list(frames.drawn) == [len(frames) - 1]
    assert frames[::-3] == tuple(run.play(subject.view).film.frames)[::-3]
    assert [frame.time_us for frame in frames] == list(frames.times_us)
    check_parts(player.film)


def test_a_player_reaches_the_front_end_when_a_box_shows_it() -> None:
    """Until then, nothing is sent."""
    player = short_run(SUBJECTS["trees"]).play()
    assert player.comm is None
    HBox([player])
    assert player.comm.comm_id == player.key


def test_the_quick_stills_are_the_pictures_of_the_animation() -> None:
    """`plot(at=)` takes a shorter way for Raft."""
    run = short_run(SUBJECTS["election"])
    quick, full = run.plot(at=200), run.play().figure("200ms")
    assert list(map(repr, quick.texts)) == list(map(repr, full.texts))


def visible_texts(ax: Any) -> list[Text]:
    ax.figure.draw_without_rendering()
    return [text for text in ax.figure.findobj(Text) if text.get_visible() and text.get_text()]


@pytest.mark.parametrize("name", SUBJECTS)
def test_a_chart_follows_matplotlibs_settings(name: str) -> None:
    """It takes the style's colors, the size of its letters, and the size of its figures."""
    subject = SUBJECTS[name]
    with plt.style.context(["dark_background", {"font.size": 14, "figure.figsize": (9, 7)}]):
        ax = short_run(subject).plot(subject.view, title="Mine")
        texts = visible_texts(ax)
    title = next(text for text in texts if text.get_text() == "Mine")
    assert to_hex(ax.figure.get_facecolor()) == "#000000"
    assert contrast(to_hex(title.get_color()), "#000000") > 7
    assert tuple(ax.figure.get_size_inches()) == (9, 7)
    assert min(text.get_fontsize() for text in texts) > 10.5


@pytest.mark.parametrize("name", SUBJECTS)
def test_a_chart_fits_a_column_and_survives_a_pickle(name: str) -> None:
    """The plot gets most of the width, letters stay readable, and the title stays on the paper."""
    subject = SUBJECTS[name]
    drawn = short_run(subject).plot(subject.view, figsize=(3.4, 4.6))
    ax = pickle.loads(pickle.dumps(drawn))
    texts = visible_texts(ax)
    title = next(text for text in texts if text.get_text() == title_of(drawn))
    assert ax.bbox.width > 0.6 * ax.figure.bbox.width
    assert min(text.get_fontsize() for text in texts) >= 6
    assert title.get_window_extent().x1 <= ax.figure.bbox.x1


def test_the_run_of_the_drf_lab_plays() -> None:
    """It ends with the lab's own picture."""
    lab = mesos.lab()
    assert lab.trace.play().still(-1) == lab.still(-1)


@pytest.mark.parametrize(
    ("verb", "arguments", "sentence"),
    [
        ("play", {"view": "elction"}, "one of election, terms, messages; did you mean 'election'?"),
        ("play", {"view": "votes"}, "did you mean to_networkx('votes')?"),
        ("play", {"start_ms": 5}, "did you mean 'start'?"),
        ("play", {"start": 300, "end": 200}, "expected a moment before the end at 200 ms"),
        ("play", {"start": -1}, "start is -1, expected 0 or more milliseconds"),
        ("plot", {"titel": "x"}, "has no option 'titel'; did you mean 'title'?"),
        ("plot", {"at": "9s"}, "at is 9 s, expected a moment of the run, which ends at 600 ms"),
        ("plot", {"at": "soon"}, "a time with a unit such as '1.5s'"),
        ("plot", {"figsize": (0, 3)}, "figsize is (0, 3), expected a width and a height"),
        ("plot", {"ax": []}, "expected one Axes"),
        ("plot", {"theme": "drak"}, "did you mean 'dark'?"),
        ("plot", {"only": "n9"}, "n1"),
        ("to_dataframe", {"what": "step"}, "did you mean 'steps'?"),
        ("to_networkx", {"at": float("nan")}, "at is nan"),
        ("fork", {"at": "1m"}, "at is 60 s"),
    ],
)
def test_a_mistake_gets_one_sentence(verb: str, arguments: dict[str, Any], sentence: str) -> None:
    """It says what would be right, and leaves no empty figure."""
    with pytest.raises(K8sEduError, match=re.escape(sentence)):
        getattr(short_run(SUBJECTS["election"]), verb)(**arguments)
    assert not plt.get_fignums()


def test_a_private_run_stays_private() -> None:
    """Only the owner can read what is saved from its player and its forks."""
    run = replace(short_run(SUBJECTS["election"]), is_private=True)
    assert run.play().is_private
    assert run.fork().is_private


@pytest.mark.parametrize("name", ["election", "terms", "borg", "scheduler", "service"])
def test_the_further_charts_fit_a_column(name: str) -> None:
    """No legend squeezes its plot, and each can be pickled."""
    run = short_run(SUBJECTS[name]).fork(SUBJECTS[name].change)
    if name == "service":
        run = run.fork("at 0s customers to web: 200/s")
    for view in (key for key, each in verbs_of(run.system).views.items() if each.chart):
        with plt.rc_context({"font.size": 8}):
            ax = run.plot(view, figsize=(3.4, 2.6))
        assert pickle.dumps(ax)
        assert ax.bbox.width > 0.55 * ax.figure.bbox.width, view


def test_an_older_chart_has_a_readable_title_on_dark_axes() -> None:
    """Its own theme is light by default."""
    run = short_run(SUBJECTS["leases"])
    for draw in (term_timeline, lease_timeline, watch_lanes):
        with plt.style.context("dark_background"):
            ax = draw(run, ax=plt.subplots()[1])
        title = next(text for text in visible_texts(ax) if text.get_text() == title_of(ax))
        assert contrast(to_hex(title.get_color()), "#000000") > 7
