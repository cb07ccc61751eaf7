"""The one signature of an animation, and the one of a chart.

The verbs call every view through these two. They import it by a name that mypy cannot follow, so a
view says with a decorator that it has the signature, and mypy checks that. Any other function says
instead how it differs, such as by an x axis in microseconds. Each decorator returns the function
unchanged, so direct calls keep their units.

No view needs a `title`: the verbs put it on the result. For further options, see
`k8sedu.trace.view_options`.
"""

from collections.abc import Callable
from dataclasses import fields
from typing import TYPE_CHECKING, Any, Literal, NamedTuple, Protocol

from k8sedu.stage.animation.document import Document
from k8sedu.stage.animation.excerpts import cut_film
from k8sedu.stage.scenes.theme import Theme
from k8sedu.trace import Trace

if TYPE_CHECKING:
    from matplotlib.axes import Axes

type PageTheme = Literal["auto", "light", "dark"]
DOCUMENT_FIELDS = tuple(field.name for field in fields(Document))
"""The options of a view that passes `**more` on to its `Document`."""


class AnimationView(Protocol):
    """The signature of an animation."""

    def __call__(
        self,
        run: Trace,
        /,
        *,
        start_ms: float = ...,
        end_ms: float = ...,
        language: str = ...,
        theme: PageTheme = ...,
    ) -> Document:
        """Return a period of the run; by default, all of it."""


class ChartView(Protocol):
    """The signature of a chart."""

    def __call__(
        self,
        run: Trace,
        /,
        *,
        ax: Axes = ...,
        start_ms: float = ...,
        end_ms: float = ...,
        language: str = ...,
        theme: Theme = ...,
    ) -> Axes:
        """Draw a period of the run, with x in seconds."""


class _WholeAnimation(Protocol):
    def __call__(
        self, run: Trace, /, *, language: str = ..., theme: PageTheme = ...
    ) -> Document: ...


class _WholeChart(Protocol):
    def __call__(
        self, run: Trace, /, *, ax: Axes = ..., language: str = ..., theme: Theme = ...
    ) -> Axes: ...


class _ClusterChart(Protocol):
    def __call__(
        self,
        run: Trace,
        /,
        *,
        ax: Axes = ...,
        start_s: float = ...,
        end_s: float = ...,
        language: str = ...,
        theme: Theme = ...,
    ) -> Axes: ...


class _ChartOfService(Protocol):
    def __call__(
        self,
        run: Trace,
        /,
        service: str,
        *,
        ax: Axes = ...,
        language: str = ...,
        theme: Theme = ...,
    ) -> Axes: ...


class DeclaredChart(NamedTuple):
    """A chart with the common signature, and whether its x axis is the time of the run."""

    draw: ChartView
    has_time: bool = True
    has_scale: bool = False
    """Whether y is a measure, so that compared runs share that axis, too."""


def animation[AnimationT: AnimationView](view: AnimationT) -> AnimationT:
    """Declare an animation."""
    vars(view)["as_animation"] = view
    return view


def chart[ChartT: ChartView](view: ChartT) -> ChartT:
    """Declare a chart over time."""
    vars(view)["as_chart"] = DeclaredChart(view)
    return view


def chart_with_scale[ChartT: ChartView](view: ChartT) -> ChartT:
    """Declare a chart of a measure over time. It fits y to all Axes that share that axis."""
    vars(view)["as_chart"] = DeclaredChart(view, has_scale=True)
    return view


def chart_without_time[WholeChartT: _WholeChart | _ChartOfService](
    view: WholeChartT,
) -> WholeChartT:
    """Declare a chart that has no time axis, and therefore no period."""
    draw: Callable[..., Axes] = view
    vars(view)["as_chart"] = DeclaredChart(draw, has_time=False)
    return view


def animation_of(view: object) -> AnimationView:
    """Return a declared animation with the common signature."""
    declared: AnimationView = vars(view)["as_animation"]
    return declared


def chart_of(view: object) -> DeclaredChart:
    """Return a declared chart with the common signature."""
    declared: DeclaredChart = vars(view)["as_chart"]
    return declared


# -- functions with another signature --------------------------------------------------------------


def whole_animation[WholeAnimationT: _WholeAnimation](view: WholeAnimationT) -> WholeAnimationT:
    """Declare an animation that always shows the whole run. A period is cut from its result."""
    vars(view)["as_animation"] = add_period_options(view)
    return view


def add_period_options(film: Callable[..., Document]) -> Callable[..., Document]:
    """Return a function that also takes `start_ms` and `end_ms`."""

    def draw(
        *arguments: Any, start_ms: float | None = None, end_ms: float | None = None, **options: Any
    ) -> Document:
        return cut_film(film(*arguments, **options), start_ms=start_ms, end_ms=end_ms)

    declared: Callable[..., Document] = vars(film).get("as_animation", draw)
    return declared


def chart_in_microseconds[WholeChartT: _WholeChart | _ChartOfService](
    view: WholeChartT,
) -> WholeChartT:
    """Declare a chart of the whole run whose x is in microseconds."""
    vars(view)["as_chart"] = DeclaredChart(_adapt_to_seconds(view, takes_period=False))
    return view


def cluster_chart[ClusterChartT: _ClusterChart](view: ClusterChartT) -> ClusterChartT:
    """Declare a chart whose x is in microseconds, and whose period is `start_s` to `end_s`."""
    vars(view)["as_chart"] = DeclaredChart(_adapt_to_seconds(view, takes_period=True))
    return view


def _adapt_to_seconds(view: Callable[..., Axes], *, takes_period: bool) -> ChartView:
    def draw(
        run: Trace, /, *, start_ms: float | None = None, end_ms: float | None = None, **options: Any
    ) -> Axes:
        from k8sedu.stage.plots.ordinary_axes import convert_to_seconds  # it loads matplotlib

        start_s = None if start_ms is None else start_ms / 1000
        end_s = None if end_ms is None else end_ms / 1000
        if takes_period and start_s is not None:
            options["start_s"] = start_s
        if takes_period and end_s is not None:
            options["end_s"] = end_s
        existing_artists = options["ax"].get_children() if "ax" in options else []
        ax = view(run, **options)
        convert_to_seconds(ax, keep=existing_artists, language=options.get("language"))
        ax.set_xlim(start_s, end_s)
        return ax

    return draw
