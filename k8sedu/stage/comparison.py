"""Several runs with the verbs of one: one animation, stacked charts, and one table."""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, Literal

from k8sedu.errors import K8sEduError
from k8sedu.host.gc_pauses import pause_gc
from k8sedu.language import Words
from k8sedu.loading.suggestions import suggests_call
from k8sedu.stage import verbs
from k8sedu.stage.scenes.theme import Theme
from k8sedu.trace import Trace
from k8sedu.trace.frozen import short
from k8sedu.trace.moments import end_of, read_period, time_in
from k8sedu.trace.run import Moment
from k8sedu.trace.verbs import collect_options, find_view

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from pandas import DataFrame

    from k8sedu.stage.widgets.clocks import ComparisonPlayer


class ComparisonError(K8sEduError, ValueError):
    """The values to compare are not labeled runs."""


@suggests_call(lambda *_, **__: "; label the runs, as in compare({'old': a, 'new': b})")
def compare(runs: Mapping[Any, Trace]) -> Comparison:
    """Put runs next to each other. A label can be a text, or the value of a setting.

    >>> from k8sedu import raft
    >>> sizes = compare({size: raft.simulate(size=size, duration="500ms") for size in (3, 5)})
    >>> sizes.to_dataframe().run.unique().tolist()
    [3, 5]

    Raises:
        ComparisonError: `runs` is not a dict of runs, or is empty.
    """
    is_mapping = isinstance(runs, Mapping)
    if not is_mapping or not runs:
        raise ComparisonError(
            f"compare got {short(runs)}, expected labeled runs, such as {{'old': a, 'new': b}}"
        )
    for label, run in runs.items():
        if not isinstance(run, Trace):
            raise ComparisonError(f"{label!r} is {short(run)}, expected a run from simulate()")
    return Comparison(runs)


class Comparison:
    """The result of `compare`. The arguments of its verbs are those of a single `Trace`."""

    def __init__(self, runs: Mapping[Any, Trace]) -> None:
        """Keep the runs by their labels, in the given order."""
        self.runs = dict(runs)

    def play(
        self,
        view: str | None = None,
        *,
        start: Moment | None = None,
        end: Moment | None = None,
        only: str | Iterable[str] | None = None,
        title: str | Words | None = None,
        language: str | None = None,
        theme: Literal["auto", "light", "dark"] | None = None,
        **options: Any,
    ) -> "ComparisonPlayer":
        """Show the runs side by side, in one animation that you can edit and save."""
        from k8sedu.stage.widgets.clocks import ComparisonPlayer

        options = collect_options(options, only=only, title=title, language=language, theme=theme)
        options.pop("title", None)  # it stands above all runs
        films = []
        with pause_gc():
            for label, run in self.runs.items():
                period = read_period(run, start, self._end_for(run, end))
                film = verbs.draw_film(run, find_view(run, view, "animation"), options | period)
                films.append((str(label), film))
        player = ComparisonPlayer(films, title)
        player.runs = tuple(self.runs.values())
        player.is_private = any(run.is_private for run in self.runs.values())
        return player

    def plot(
        self,
        view: str | None = None,
        *,
        at: Moment | None = None,
        ax: "Axes | Iterable[Axes] | None" = None,
        figsize: tuple[float, float] | None = None,
        start: Moment | None = None,
        end: Moment | None = None,
        only: str | Iterable[str] | None = None,
        title: str | Words | None = None,
        language: str | None = None,
        theme: Theme | None = None,
        **options: Any,
    ) -> "list[Axes]":
        """Stack the charts on one time axis, and return their Axes.

        `ax` is one Axes for each run, or a single one, whose place is divided among the runs.
        """
        from k8sedu.stage.plots import ordinary_axes

        options = collect_options(
            options, at=at, only=only, title=title, language=language, theme=theme
        )
        pictures = [verbs.find_picture(run, view, at) for run in self.runs.values()]
        limits = []
        with ordinary_axes.draw_charts():
            rows = ordinary_axes.stack_axes(ax, len(self.runs), figsize=figsize, theme=theme)
            if all(map(verbs.has_scale, pictures)):
                ordinary_axes.share_scale(rows)
            for row, (label, run) in zip(rows, self.runs.items(), strict=True):
                period = read_period(run, start, self._end_for(run, end))
                verbs.plot(run, view, options | period | {"ax": row})
                ordinary_axes.replace_title(row, f"[{label}] {ordinary_axes.title_of(row)}")
                limits.append(row.get_xlim())
        if all(map(verbs.has_time_axis, pictures)):
            ordinary_axes.share_time(rows, limits)
        return rows

    def to_dataframe(self, what: str = "steps", **options: Any) -> "DataFrame":
        """Return the rows of all runs in one table. Its first column, `run`, has the labels."""
        import pandas as pd

        tables = []
        for label, run in self.runs.items():
            table = run.to_dataframe(what, **options)
            table = table.reset_index(drop=table.index.name is None)
            table = table.rename(columns={"run": "detail_run"})
            table.insert(0, "run", pd.Series([label] * len(table)))
            tables.append(table)
        # The columns of an empty table have no types, and would turn numbers into objects.
        filled: list[DataFrame] = [table for table in tables if len(table)]
        combined: DataFrame = pd.concat(filled or tables, ignore_index=True)
        return combined

    def _end_for(self, run: Trace, end: Moment | None) -> Moment | None:
        """Return None for a run that is over by then: the end must only be in the longest run."""
        longest = max(self.runs.values(), key=end_of)
        if end is None or time_in(longest, "end", end, warns=False) > end_of(run):
            return None
        return end

    def __repr__(self) -> str:
        """Return the labels with their runs."""
        return f"compare({self.runs!r})"
