"""Functions for the commands that run a server until Ctrl-C: wait for the signal, and run typed
lines.
"""

import threading
from collections.abc import Callable

from k8sedu.host.operating_system import StopEvent, input_lines, on_stop

LOOPBACK = ("127.", "localhost", "::1")
"""Prefixes of the addresses that only this computer can reach."""


def stop_event() -> threading.Event:
    """Return an event that is set by Ctrl-C or SIGTERM."""
    stopped = StopEvent()
    on_stop(lambda *_: stopped.set())
    return stopped


def run_typed_lines(stopped: threading.Event, run: Callable[[str], None]) -> None:
    """Call `run` with each typed line until `stopped` is set. The server keeps running after a pipe
    has ended.
    """
    for line in input_lines(stopped):
        run(line)
