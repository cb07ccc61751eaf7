"""A time axis is linear, and its ticks are round and legible for any window."""

from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.legibility import Eye, faults

from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.forms import PAGE
from k8sedu.stage.scenes.motion import number_at

STARTS = st.integers(0, 10**10)
SPANS = st.integers(1_000, 10**10)


@given(STARTS, SPANS, st.floats(0, 1))
def test_the_playhead_and_the_curtain_are_at_the_time(start_us, span_us, share):
    """The curtain covers exactly what lies between the playhead and the end of the window."""
    axis = TimeAxis(start_us, start_us + span_us, 120, 752, 0, 400)
    curtain, _, playhead = axis.shapes()
    time_us = start_us + share * span_us
    expected = pytest.approx(120 + share * 632, abs=0.01)
    assert axis.x(time_us) == expected
    assert number_at(playhead.x1, time_us) == expected
    assert number_at(curtain.x, time_us) == expected
    assert number_at(curtain.x, time_us) + number_at(curtain.w, time_us) == pytest.approx(752)


@given(STARTS, SPANS)
def test_ticks_are_even_true_and_legible(start_us, span_us):
    """Each label reads as the time of its tick, and none touches another or leaves the paper."""
    axis = TimeAxis(start_us, start_us + span_us, 120, 752, 0, 400)
    ticks = list(axis.ticks())
    assert len({after[0] - before[0] for before, after in pairwise(ticks)}) == 1
    for time_us, text in ticks:
        number, unit = text.split()
        assert round(float(number) * {"ms": 1e3, "s": 1e6}[unit]) == time_us
    assert not list(faults(PAGE.scene(axis.shapes()), Eye(start_us, "light", "en")))
