"""Shorten the start of Pyodide. The bundle installs this file in its standard library, so Python
runs it first.

Pyodide imports asyncio and shutil, which try to import TLS and three kinds of compression. A
laboratory needs none of them. The garbage collector has nothing to free yet.
The worker calls `end` when Python has started.

Source: https://docs.python.org/3/library/site.html#module-sitecustomize
"""

import gc
import sys

OPTIONAL = ("ssl", "bz2", "lzma", "compression.zstd")


def begin() -> None:
    """Pause the garbage collector, and hide the optional modules."""
    gc.disable()
    sys.modules |= dict.fromkeys(OPTIONAL)  # type: ignore[arg-type] # None is how Python writes "cannot be imported"


def end() -> None:
    """Resume the garbage collector, which skips what exists so far, and show the modules again."""
    for name in OPTIONAL:
        del sys.modules[name]
    gc.freeze()
    gc.enable()


if __name__ == "sitecustomize":
    begin()
