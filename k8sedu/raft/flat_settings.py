"""Single settings of `simulate`, such as `pre_vote=True`. Each changes one value and no other."""

from dataclasses import replace
from typing import Any

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.parameters import exact_us, expect
from k8sedu.sim.network import Network
from k8sedu.sim.settings import Need, round_ms

type Range = float | tuple[float, float]
"""A number, or a minimum and a maximum."""
SENDS_MESSAGES = Need(
    "delay_ms loss duplication network",
    lambda run, given: run.parameters.size + given["spares"] > 1 or run.where("client_request"),
    "a single server without clients sends no messages",
)


def change_config(
    config: Config,
    tick_us: int,
    *,
    election_timeout_ms: Range | None,
    heartbeat_ms: float | None,
    **switches: bool | None,
) -> Config:
    """Return the configuration with the settings that are not None.

    One election timeout means a range up to twice as much, as in etcd.

    >>> change_config(Config.etcd(), 100_000, election_timeout_ms=5_000, heartbeat_ms=None)[:3]
    (50, 100, 1)

    Raises:
        SimulationError: a time is not a whole number of ticks, or the heartbeat is too slow.
    """
    changes: dict[str, Any] = {name: value for name, value in switches.items() if value is not None}
    config = config._replace(**changes)
    if election_timeout_ms is None and heartbeat_ms is None:
        return config
    if heartbeat_ms is not None:
        config = config._replace(heartbeat_ticks=_to_ticks("heartbeat_ms", heartbeat_ms, tick_us))
    if election_timeout_ms is not None:
        name = "election_timeout_ms"
        timeout_ms = election_timeout_ms
        ends_ms = timeout_ms if isinstance(timeout_ms, tuple) else (timeout_ms, 2 * timeout_ms)
        low, high = (_to_ticks(name, end_ms, tick_us) for end_ms in ends_ms)
        config = config._replace(election_ticks_min=low, election_ticks_max=high)
    expect(
        config.heartbeat_ticks < config.election_ticks_min,
        f"heartbeat_ms is {config.heartbeat_ticks * tick_us / 1000:g}",
        f"less than the election timeout of {config.election_ticks_min * tick_us / 1000:g} ms",
    )
    return config


def change_network(network: Network, **settings: Any) -> Network:
    """Return the network with the settings that are not None.

    Raises:
        NetworkError: a value is not valid.
    """
    return replace(
        network, **{name: value for name, value in settings.items() if value is not None}
    )


def _to_ticks(name: str, time_ms: float, tick_us: int) -> int:
    if tick_us % 1_000 == 0:
        time_ms = round_ms(time_ms)
    ticks, rest_us = divmod(exact_us(time_ms, name), tick_us)
    expect(
        ticks > 0 and not rest_us,
        f"{name} is {time_ms:g}",
        f"a positive multiple of the tick, which is {tick_us / 1000:g} ms (tick_us)",
    )
    return ticks
