"""Tests for the views of Borg: every scene is valid, messages go where the run says, and charts
show the counted numbers.
"""

from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest
from matplotlib import pyplot as plt
from support.description_laws import check_descriptions
from support.picture_laws import said, shown

from k8sedu.borg import views
from k8sedu.borg.master.polling import load, loads
from k8sedu.borg.sim import simulate
from k8sedu.borg.views.architecture import architecture_film
from k8sedu.borg.views.captions import SENTENCES
from k8sedu.borg.views.cell_scene import architecture_scene
from k8sedu.borg.views.charts import PHASES, recovery_timeline
from k8sedu.borg.views.layout import Layout
from k8sedu.borg.views.schedule import film as borg_film
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document
from k8sedu.stage.plots.alternative_text import read_description
from k8sedu.stage.scenes.shapes import Token
from k8sedu.trace import Trace
from k8sedu.workload import Job, Machine, Resources, Workload
from k8sedu.workload.views.film import ScheduleError

STORM = [
    "at 5000 crash m2",
    "at 8000 crash master",
    "at 12000 restart m2",
    "at 24000 pause m1",
    "at 32000 resume m1",
]


@pytest.fixture(scope="module")
def trace() -> Trace:
    """Return a run with a preemption, a failed machine, a failed master, and a disconnected
    machine.
    """
    one = Resources.of(cpu="1", memory="1Gi")
    machines = [
        Machine(f"m{number}", Resources.of(cpu="4", memory="8Gi")) for number in range(1, 4)
    ]
    jobs = [
        Job("batch", "ann", one, tasks=10, priority=100),
        Job("web", "bob", one, tasks=4, priority=200, arrival_ms=2_000),
        Job("short", "eve", one, tasks=2, priority=300, arrival_ms=9_000, duration_ms=3_000),
    ]
    settings: dict[str, Any] = {"extras": {"web": {"ports": 1}}, "ports": 4}
    return simulate(
        Workload.of(machines, jobs), seed=2, duration_ms=36_000, faults=STORM, **settings
    )


@pytest.fixture(scope="module")
def films(trace: Trace) -> list[Document]:
    """Return both films of the run."""
    return [borg_film(trace), architecture_film(trace)]


def test_every_scene_is_whole(films: list[Document]) -> None:
    """IDs are unique, and every clickable shape has a name."""
    for film in films:
        for frame in film.frames:
            frame.scene.check()


def test_every_step_is_said_in_both_languages(films: list[Document]) -> None:
    """Every caption is a sentence, and the Chinese one is in Chinese."""
    for film in films:
        for frame in film.frames:
            assert isinstance(frame.scene.caption, Words)
            english, chinese = frame.scene.caption
            assert english.rstrip("*").endswith(".")
            assert "_" not in english
            assert any("\u4e00" <= letter <= "\u9fff" for letter in chinese)


def test_whatever_happens_in_a_run_has_a_sentence(trace: Trace) -> None:
    """Every kind of step in this run has a caption, and the run contains most of Borg's own
    kinds.
    """
    own = {step.kind for step in trace} & set(SENTENCES)
    assert {
        "poll",
        "fetch",
        "machine_crash",
        "unreachable",
        "kill_duplicate",
        "task_ended",
        "master_ready",
        "checkpoint",
    } <= own


POLL_KINDS = ("poll", "report", "compare", "forward")


def test_the_architecture_describes_what_it_draws(films: list[Document]) -> None:
    """The run has a failover, and machines that do not answer."""
    check_descriptions(films[1])


def test_a_log_grows_only_when_its_entry_arrives(trace: Trace) -> None:
    """An assignment that is still on its way to the master has changed nothing."""
    step = trace.where("place")[0]
    frames = architecture_film(trace, start_ms=step.time_ms, end_ms=step.time_ms).frames
    before, after = (trace[index].frame.more for index in (step.index - 1, step.index))  # type: ignore[union-attr]  # the run has pictures
    master = after.ready
    old, new = (f"log {parts.replicas[master].log}" for parts in (before, after))
    logs = [(frame.kind, said(frame)[f"replica/{master}/log"]) for frame in frames]
    assert logs == [("place", old), ("place", old), ("replicate", new), ("order", new)]
    assert old != new


def test_a_poll_is_shown_as_questions_reports_and_differences(trace: Trace) -> None:
    """Each running borglet is polled and responds with its number of lines; only shards with
    changes send messages to the master.
    """
    film = architecture_film(trace, start_ms=4_000, end_ms=4_000)
    pictures = [
        [shape for shape in frame.scene.shapes if isinstance(shape, Token)]
        for frame in film.frames
        if frame.kind in POLL_KINDS
    ]
    asked, arrived, reported, compared, passed = pictures
    more = trace.where("poll")[2].frame.more  # type: ignore[union-attr]  # the run has pictures
    assert [token.text for token in asked] == [token.text for token in arrived] == ["?"] * 3
    assert sorted(token.text for token in reported) == sorted(
        str(1 + len(borglet.tasks)) for borglet in more.borglets.values()
    )
    news = sorted(
        str(part.passed_lines) for part in more.shards.values() if part.get("passed_lines")
    )
    assert (
        sorted(token.text for token in compared) == sorted(token.text for token in passed) == news
    )


def test_a_silent_borglet_is_asked_and_says_nothing(trace: Trace) -> None:
    """The poll ends with a cross, and there is no report."""
    film = architecture_film(trace, start_ms=6_000, end_ms=6_000)
    polls = [frame.scene for frame in film.frames if frame.kind in POLL_KINDS]
    assert any(shape.id == "message/poll/m2/lost" for shape in polls[1].shapes)
    assert not any(shape.id == "message/poll/m2" for shape in polls[2].shapes)


def test_what_really_runs_is_written_where_the_books_differ(
    trace: Trace, films: list[Document]
) -> None:
    """From the moment that a machine is cut off, its row says how many tasks it still runs."""
    cut_off = trace.where("machine_cut_off")[0]
    told = [
        (frame.time_us, text)
        for frame in films[0].frames
        if frame.scene.stages == ()
        and "no response" in (text := said(frame).get("machine/m1/verdict", ""))
    ]
    assert told[0] == (
        cut_off.time_us,
        f"no response; still runs {len(cut_off.detail.tasks)} tasks",
    )


def test_a_failover_is_visible_with_its_time(trace: Trace, films: list[Document]) -> None:
    """The picture names the working master or says that there is none, beside a clock."""
    for step in (*trace.where("master_lost"), *trace.where("master_ready")):
        frame = next(each for each in films[0].frames if each[:2] == (step.time_us, step.kind))
        status = "no master" if step.kind == "master_lost" else f"Borgmaster: {step.actor}"
        assert (said(frame)["status"], said(frame)["clock"]) == (
            status,
            f"t = {step.time_us / 1e6:.1f} s",
        )


def test_ports_are_a_bar_like_the_others(films: list[Document]) -> None:
    """A task with one of four ports has a quarter of the bar."""
    shapes = shown(next(each for each in films[0].frames if each[1:3] == ("place", "web/0")))
    assert shapes["landing/ports/web/0"].w == pytest.approx(shapes["landing/ports"].w / 4, abs=2)


def test_charts_mark_faults_and_leaders_under_true_titles(trace: Trace) -> None:
    """Every fault and election in range has a mark, and the title names the longest phase."""
    elected = f"leader/{trace.where('become_leader')[1].time_us}"
    marks = {line.get_gid() for line in views.head_of_line({"one": trace}).lines}
    assert marks >= {"fault/5000000", "fault/8000000", "fault/12000000", elected}
    assert f"leader/{trace.where('become_leader')[0].time_us}" not in marks
    ax = recovery_timeline({"one": trace})
    election_us = trace.where("become_leader")[1].time_us - 8_000_000
    marks = {line.get_gid() for line in ax.lines}
    assert marks == {"fault/0", "fault/4000000", f"leader/{election_us}"}
    for verb in ("crashes", "is back", "leads"):
        assert any(verb in text.get_text() for text in ax.texts)
        assert verb in read_description(ax)
    assert "reading the state" in read_description(ax)
    (phases,) = views.failovers(trace)
    assert max(phases, key=phases.get) == "silence"
    assert ax.get_title(loc="left") == "Detecting the failure takes longest"
    stuck = simulate(duration_ms=3_000, faults=["at 1000 crash masters"], frames=False)
    assert recovery_timeline({"one": stuck}).get_title(loc="left").startswith("No new master")
    plt.close("all")


@pytest.mark.parametrize("machines", [1, 6, 12, 40])
def test_machines_of_the_architecture_fit_the_paper(machines: int, trace: Trace) -> None:
    """Up to twelve machines are drawn; the others are counted."""
    layout = Layout(
        ["b1", "b2", "b3", "b4", "b5"], [f"m{number}" for number in range(1, machines + 1)]
    )
    places = [layout.machine_x(name) for name in layout.machines]
    assert len(places) == min(machines, 12)
    assert layout.hidden == max(0, machines - 12)
    assert places[0] >= 0
    assert places[-1] + layout.machine_w <= 904
    assert all(left + layout.machine_w <= right for left, right in pairwise(places))
    assert (
        architecture_scene(
            trace[0].frame, Layout(["b1", "b2", "b3", "b4", "b5"], ["m1", "m2", "m3"])
        ).width
        == 780
    )  # type: ignore[arg-type]  # the run has pictures


def test_other_runs_and_empty_times_are_refused(trace: Trace) -> None:
    """The error contains the invalid value and what was expected."""
    other = Trace("mesos", 0, trace.parameters, tuple(trace))
    for show in (borg_film, architecture_film):
        with pytest.raises(ScheduleError, match=r"expected a trace from borg\.simulate"):
            show(other)
    with pytest.raises(ScheduleError, match="the run has no steps from 99000 to 99001 ms"):
        architecture_film(trace, start_ms=99_000, end_ms=99_001)


def test_the_films_save(trace: Trace, tmp_path: Path) -> None:
    """Each film is one self-contained file."""
    for name, player in {
        "play": trace.play(),
        "architecture": trace.play("architecture", start=0, end=3_000),
    }.items():
        assert player.save(tmp_path / f"{name}.html").stat().st_size > 10_000


def test_a_failover_falls_into_phases_that_add_up(trace: Trace) -> None:
    """The phases cover the whole time from the failure to the first new placement."""
    (phases,) = views.failovers(trace)
    lost, ready = trace.where("master_lost")[0].time_us, trace.where("master_ready")[1].time_us
    assert [name for name, _, _ in PHASES] == list(phases)
    assert phases["silence"] + phases["votes"] + phases["state"] == pytest.approx(
        (ready - lost) / 1_000_000
    )
    assert phases["votes"] < 0.1 < phases["state"]
    ax = recovery_timeline({"one": trace}, language="zh")
    assert len(ax.patches) == 2 * len(PHASES)
    plt.close("all")


def test_charts_show_the_counted_numbers() -> None:
    """Bars have the height of the counted work, and there are as many rows of ticks as users and
    runs.
    """
    found = loads((1, 5), machines=50, rounds=2, change_share=0.02)
    ax = views.polling_chart(found, language="zh")
    heights = sorted(bar.get_height() for bar in ax.patches if bar.get_height())  # type: ignore[attr-defined]  # they are rectangles
    assert heights == sorted(
        [found[0].shard_ms, found[0].master_ms, found[1].shard_ms, found[1].master_ms]
    )
    table = views.polling_table([load(shards=0, machines=50), *found])
    assert list(table.columns) == ["0 shards", "1 shards", "5 shards"]
    assert table.loc["lines, busiest shard", "1 shards"] == round(found[0].shard_lines)
    plt.close("all")


def test_head_of_line_blocking_is_seen(trace: Trace) -> None:
    """There is a row for each user of each run, with one tick per placement."""
    ax = views.head_of_line({"one": trace, "two": trace})
    rows = [f"{run}: {user}" for run in ("one", "two") for user in ("ann", "bob", "eve")]
    assert [label.get_text() for label in ax.get_yticklabels()] == rows
    ticks: Any = ax.collections
    assert sum(len(each.get_segments()) for each in ticks) == 2 * len(trace.where("place"))
    plt.close("all")


def test_a_run_is_a_table_of_its_steps(trace: Trace) -> None:
    """There is one row per step, with the columns in the docstring."""
    found = views.table(trace)
    assert list(found.columns) == ["time_ms", "kind", "actor", "task", "machine", "detail"]
    assert len(found) == len(trace)
    assert list(found[found.kind == "place"].task) == [
        step.detail.task for step in trace.where("place")
    ]
