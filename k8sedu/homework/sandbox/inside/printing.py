"""The stream to which a student's code prints."""

import io
import math
import os
import sys
from typing import Any

DROPPED_MOST = 10_000
"""Code that prints this many times the limit gets an error, because it will not stop by itself."""

# A student's code may replace these two.
_len = len
_write = os.write


class _Printed(io.RawIOBase):
    """The printed output, up to a limit. The rest is dropped, because a loop that prints each step
    is not a reason to stop a notebook.
    """

    bytes_left = 0
    """Negative once output is being dropped."""
    error_threshold = 0.0

    def begin(self, max_bytes: int) -> None:
        self.bytes_left = max_bytes
        self.error_threshold = -DROPPED_MOST * max_bytes

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        unwritten = bytes(data[: max(self.bytes_left, 0)])
        self.bytes_left -= _len(data)
        while unwritten:
            written_bytes = _write(1, unwritten)
            unwritten = unwritten[written_bytes:]
        if self.bytes_left < self.error_threshold:
            self.error_threshold = -math.inf  # raise only once
            raise OSError("printed more than allowed")
        return _len(data)


_raw_output = _Printed()
_stream = io.TextIOWrapper(io.BufferedWriter(_raw_output), "utf-8", "backslashreplace")


def begin(room: int) -> None:
    """Keep this many bytes of what is printed from now on."""
    _raw_output.begin(room)
    sys.stdout = sys.stderr = _stream


def flush() -> None:
    """Write what has been printed so far."""
    for stream in (sys.stdout, sys.stderr):
        try:
            stream.flush()
        except BaseException:  # a student's code may have replaced the stream
            sys.stdout = sys.__stdout__
