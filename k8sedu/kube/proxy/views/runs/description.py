"""The bands and markers in the charts of a Service's run, in words."""

from collections.abc import Iterator, Sequence

from k8sedu.language import Words, plural, say
from k8sedu.stage.scenes.descriptions import Fact

type Period = tuple[int, int]
"""A start and an end, in microseconds."""


def describe_band(state: Words, band: Period, period: Period) -> Iterator[Fact]:
    """Describe the part of a band that is inside the chart's period, if any."""
    band_start_us, band_end_us = band
    chart_start_us, chart_end_us = period
    start_us = max(band_start_us, chart_start_us)
    end_us = min(band_end_us, chart_end_us)
    if start_us < end_us:
        yield Fact(_add_times(state, start_us, end_us))


def describe_markers(outcome: Words, times_us: Sequence[int], period: Period) -> Iterator[Fact]:
    """Count the connections with one outcome inside the chart's period, if any."""
    start_us, end_us = period
    if visible_times_us := [time_us for time_us in times_us if start_us <= time_us <= end_us]:
        count = Words(
            plural(len(visible_times_us), "connection"), f"有 {len(visible_times_us)} 个连接"
        )
        text = say("{count} {outcome}", "{count}{outcome}", count=count, outcome=outcome)
        yield Fact(_add_times(text, min(visible_times_us), max(visible_times_us)))


def _add_times(text: Words, start_us: int, end_us: int) -> Words:
    templates = "{text} from {a:g} s to {b:g} s", "{a:g} 到 {b:g} 秒 {text}"
    if start_us == end_us:
        templates = "{text} at {a:g} s", "{a:g} 秒时 {text}"
    return say(*templates, text=text, a=round(start_us / 1e6, 3), b=round(end_us / 1e6, 3))
