"""How time passes in the shop of a Service's or a cluster's lab."""

from k8sedu.kube.customers.lab import ControlError
from k8sedu.kube.proxy.views.shop.film import TICK_MS, choose_tick_us
from k8sedu.kube.proxy.views.shop.live import WINDOW_TICKS
from k8sedu.stage.widgets.running_lab import Pace
from k8sedu.trace.moments import read_time_us
from k8sedu.trace.scalars import Duration

WINDOW_US = 60_000_000
MIN_WINDOW_US = 10_000_000
MAX_WINDOW_US = 1_800_000_000
FUTURE_TICKS = 25
EXTENSION_TICKS = 15


def read_window_us(window: Duration | None, default_us: int = WINDOW_US) -> int:
    """Return the period that the strip of a shop shows, or raise a K8sEduError."""
    window_us = default_us if window is None else read_time_us("window", window)
    if not MIN_WINDOW_US <= window_us <= MAX_WINDOW_US:
        raise ControlError(f'got window={window!r:.60}, expected a time from "10s" to "30m"')
    return window_us


def choose_pace(window_us: int) -> Pace:
    """Return the pace at which a window plays in a minute or less.

    >>> choose_pace(60_000_000)
    Pace(future_us=5000000, extension_us=3000000, min_slowdown=1.0, is_steady=True)
    """
    tick_us = choose_tick_us(window_us, WINDOW_TICKS)
    slowdown = 1_000 * TICK_MS / tick_us
    return Pace(FUTURE_TICKS * tick_us, EXTENSION_TICKS * tick_us, slowdown, is_steady=True)
