from pathlib import Path
from typing import Any

import matplotlib.pyplot as plt
import pytest
from support.picture_laws import said

from k8sedu import K8sEduError, borg, compare, raft, scheduler
from k8sedu.stage import Comparison
from k8sedu.stage.plots.ordinary_axes import title_of


@pytest.fixture(scope="module")
def both() -> Comparison:
    """Return two runs of different lengths, labeled with bools."""
    return compare({False: raft.simulate(duration=600), True: raft.simulate(duration=400)})


@pytest.mark.parametrize("given", [0, 1, 2])
def test_charts_are_stacked_on_one_time_axis(both: Comparison, given: int) -> None:
    """The axis covers the longest run, with no Axes given, with one, and with one for each run."""
    upper, lower = both.plot(ax=plt.subplots(given, sharex=True)[1] if given else None, title="x")
    assert [title_of(upper), title_of(lower)] == ["[False] x", "[True] x"]
    assert upper.get_position().y0 > lower.get_position().y1
    assert lower.get_xlim() == pytest.approx((0, 0.6))
    upper.set_xlim(0.1, 0.2)
    assert lower.get_xlim() == (0.1, 0.2)
    plt.close("all")


def test_players_have_labels_and_one_clock(both: Comparison) -> None:
    """The end may lie beyond the shorter run."""
    first, second = both.play(end=500).children
    assert first.clock == second.clock != ""
    assert ">[False] " in first.still(-1)
    assert (first.film.last_us, second.film.last_us) == (500_000, 400_000)


def test_each_cell_shows_its_run_at_the_same_instant(both: Comparison) -> None:
    """The shorter run stops at its end."""
    film = both.play().film
    for number, run in enumerate(both.runs.values()):
        own = run.play().film
        prefix = f"run/{number}/picture/"
        for time_us in {frame.time_us for frame in film.frames[::9]} | {film.last_us}:
            texts = said(film.frame_at(time_us)).items()
            cell = {key.removeprefix(prefix): text for key, text in texts if key.startswith(prefix)}
            alone = own.phone[own.step_at(time_us)]._replace(time_us=min(time_us, own.last_us))
            assert cell == said(alone)


@pytest.mark.parametrize("suffix", [".html", ".png", ".pptx"])
def test_a_comparison_is_saved_like_any_animation(suffix: str, tmp_path: Path) -> None:
    """A caption names the run that it is about."""
    runs = {"calm": "", "crash": "at 250 crash n1"}
    player = compare({k: raft.simulate(v, size=3, duration=300) for k, v in runs.items()}).play()
    assert any(text.startswith("[crash] ") and "n1" in text for text in player.captions().values())
    assert 2 < len(player.short().captions()) <= len(player.captions())
    assert player.save(tmp_path / f"both{suffix}").stat().st_size > 10_000


def test_the_table_keeps_the_labels_as_values(both: Comparison) -> None:
    """A column of bools can select rows."""
    table = both.to_dataframe()
    assert table[table.run].step.tolist() == list(range(len(both.runs[True])))


def test_systems_can_be_mixed() -> None:
    """Borg and kube-scheduler have the same views."""
    cell = borg.small_cell.workload(web_priority=200)
    mixed = compare(
        {1: borg.simulate(cell, duration="3s"), 2: scheduler.simulate(cell, duration="3s")}
    )
    assert set(mixed.to_dataframe("placements").run) == {1, 2}
    assert [ax.get_xlim() for ax in mixed.plot("scheduling")] == [(0, 3), (0, 3)]
    plt.close("all")


@pytest.mark.parametrize("runs", [{}, [1, 2], {"a": None}])
def test_only_labeled_runs_can_be_compared(runs: Any) -> None:
    """Anything else gets a sentence."""
    with pytest.raises(K8sEduError, match=r"expected (labeled runs|a run)"):
        compare(runs)
