"""The clock and the random numbers of a function that runs in simulated time.

A function that calls `time.sleep(5)` would stop the simulation for five real seconds, and one that
uses `random` would behave differently in each run. So the modules `time`, `datetime`, `random`,
`secrets` and `uuid` in the function, and names imported from them, refer to the simulated clock and
to a generator with a seed.

Left out: imports inside the function, and modules that the function's own file imports.
"""

import base64
import datetime as dt
import random
import secrets
import time
import uuid
from collections.abc import Callable
from functools import cached_property
from types import ModuleType
from typing import Any

from k8sedu.kube.api.times import UNIX_MS

RANDOM_FUNCTION_NAMES = [
    name for name in dir(random.Random) if name[0] != "_" and hasattr(random, name)
]
REPLACED: dict[ModuleType, dict[str, str]] = {
    time: {"sleep": "sleep", "time": "time", "monotonic": "monotonic", "perf_counter": "monotonic"},
    dt: {"datetime": "datetime"},
    random: {name: name for name in RANDOM_FUNCTION_NAMES},
    secrets: {
        **{name: name for name in ("choice", "token_bytes", "token_hex", "token_urlsafe")},
        "randbelow": "randrange",
        "randbits": "getrandbits",
    },
    uuid: {"uuid4": "uuid4"},
}
"""Module → a name in it → the attribute of `Simulated` that replaces it."""
IMPORTED = {
    id(getattr(module, name)): attribute
    for module, names in REPLACED.items()
    for name, attribute in names.items()
}
"""The same attributes, by the identity of what a program may have imported by name."""


class Simulated:
    """The simulated clock and random numbers. It also has the functions of the module `random`.

    Args:
        now_us: returns the simulated time.
        sleep: lets the function wait for some seconds.
        rng: returns the generator, which most functions never need.
    """

    def __init__(
        self,
        now_us: Callable[[], int],
        sleep: Callable[[float], None],
        rng: Callable[[], random.Random],
    ) -> None:
        self._now_us = now_us
        self.sleep = sleep
        self._new_rng = rng

    @cached_property
    def _rng(self) -> random.Random:
        return self._new_rng()

    def __getattr__(self, name: str) -> Any:
        """Return a method of the generator."""
        return getattr(self._rng, name)

    def monotonic(self) -> float:
        """Return the seconds since the cluster began."""
        return self._now_us() / 1_000_000

    def time(self) -> float:
        """Return the date of the cluster, in seconds since 1970."""
        return UNIX_MS / 1_000 + self.monotonic()

    @cached_property
    def datetime(self) -> type:
        """A class like `datetime.datetime` that reads the simulated clock, in UTC."""

        def now(cls: Any, tz: Any = None) -> Any:
            return cls.fromtimestamp(self.time(), tz or dt.UTC).replace(tzinfo=tz)

        methods = dict.fromkeys(("now", "utcnow", "today"), classmethod(now))
        return type("datetime", (dt.datetime,), methods)

    def token_bytes(self, nbytes: int = 32) -> bytes:
        """Like `secrets.token_bytes`."""
        return self._rng.randbytes(nbytes)

    def token_hex(self, nbytes: int = 32) -> str:
        """Like `secrets.token_hex`."""
        return self.token_bytes(nbytes).hex()

    def token_urlsafe(self, nbytes: int = 32) -> str:
        """Like `secrets.token_urlsafe`."""
        return base64.urlsafe_b64encode(self.token_bytes(nbytes)).decode().rstrip("=")

    def uuid4(self) -> uuid.UUID:
        """Like `uuid.uuid4`."""
        return uuid.UUID(bytes=self.token_bytes(16), version=4)


class SimulatedModule:
    """A module in which the clock and the random numbers are simulated."""

    def __init__(self, module: ModuleType, simulated: Simulated) -> None:
        self._module = module
        self._simulated = simulated

    def __getattr__(self, name: str) -> Any:
        """Return a simulated attribute, or else that of the real module."""
        replacement = REPLACED[self._module].get(name)
        return getattr(self._simulated, replacement) if replacement else getattr(self._module, name)


def make_repeatable(names: dict[str, Any], simulated: Simulated) -> None:
    """Replace the clock and the random numbers in the global variables of a function.

    >>> names = {"time": time, "choice": random.choice, "datetime": dt.datetime}
    >>> make_repeatable(names, Simulated(lambda: 2_000_000, print, lambda: random.Random(1)))
    >>> names["time"].monotonic(), names["choice"]("abc"), names["datetime"].now().isoformat()
    (2.0, 'a', '2026-01-01T00:00:02')
    """
    for name, value in names.items():
        if type(value) is ModuleType and value in REPLACED:
            names[name] = SimulatedModule(value, simulated)
        elif id(value) in IMPORTED:
            names[name] = getattr(simulated, IMPORTED[id(value)])
