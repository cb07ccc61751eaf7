"""Convert the parameters of a run to a scenario, and back.

A file contains only settings that differ from the defaults, so it fits on a slide. Reading it back
gives the same run, step for step.

    system raft
    size 3
    seed 7
    without election_restriction,
    clients.count 2
    logs.n1 1, 1, 2

Every field of a system's parameters is a setting, so this module also works for systems that build
on Raft.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.raft.parameters import NETWORK, build_parameters
from k8sedu.sim.network import Network
from k8sedu.sim.scenario import Scenario, SimulationError
from k8sedu.trace import Frozen


def plain_settings(kind: type) -> tuple[str, ...]:
    """Return the number and string fields, which have the same names in scenarios and
    parameters.
    """
    return tuple(
        name
        for name, value in kind()._asdict().items()
        if isinstance(value, int | str) and name != "duration_us"
    )


def settings(kind: type) -> tuple[str, ...]:
    """Return all settings that a scenario of this system can have.

    >>> from k8sedu.raft.parameters import Parameters
    >>> settings(Parameters)[:6]
    ('size', 'seed', 'duration_ms', 'tick_us', 'spares', 'disk_ms')
    """
    logs = ("logs", "situation") if "logs" in kind()._fields else ()
    size, *plain = plain_settings(kind)
    return (
        size,
        "seed",
        "duration_ms",
        *plain,
        "disk_ms",
        *NETWORK,
        *Config._fields,
        "without",
        "clients",
        *logs,
        "slow_links",
    )


def read_settings[P](scenario: Scenario, kind: type[P], system: str) -> tuple[P, int]:
    """Return the parameters and the seed of a scenario.

    Raises:
        SimulationError: the scenario is for a different system, or has an unknown setting.
    """
    if scenario.system != system:
        raise SimulationError(
            f"the scenario {scenario.name!r} is for the system {scenario.system!r}, expected"
            f" {system!r}."
        )
    values = dict(scenario.parameters)
    defaults = kind()
    unknown = next((name for name in values if name not in settings(kind)), None)
    if unknown is not None:
        raise SimulationError(
            f"the scenario {scenario.name!r} sets {unknown!r}, expected one of"
            f" {', '.join(settings(kind))}."
        )
    try:
        parameters = build_parameters(
            kind, system, faults=scenario.faults, **_build_arguments(values, defaults)
        )
        return parameters, int(values.get("seed", 0))
    except TypeError as error:
        raise SimulationError(
            f"the scenario {scenario.name!r} has a setting of the wrong type: {error}."
        ) from None


def _build_arguments(values: Mapping[str, Any], defaults: Any) -> dict[str, Any]:
    """Convert the settings in a scenario to arguments for `build_parameters`."""
    clients = values.get("clients", 0)
    links = {
        tuple(link.split("-", 1)): delay_ms
        for link, delay_ms in values.get("slow_links", {}).items()
    }
    arguments = _pick_settings({**defaults._asdict(), **values}, plain_settings(type(defaults)))
    arguments |= _read_initial_state(values)
    arguments["duration_ms"] = values.get("duration_ms", defaults.duration_us / 1000)
    arguments["clients"] = clients if isinstance(clients, int) else _read_clients(clients, defaults)
    arguments["disk_ms"] = values.get("disk_ms", 0)
    arguments["network"] = Network(**_pick_settings(values, NETWORK), slow_links=links)
    arguments["config"] = defaults.config._replace(**_pick_settings(values, Config._fields))
    arguments["rules"] = Rules(_as_tuple(values.get("without", ())))
    return arguments


def _pick_settings(values: Mapping[str, Any], names: tuple[str, ...]) -> dict[str, Any]:
    return {name: values[name] for name in names if name in values}


def _read_initial_state(values: Mapping[str, Any]) -> dict[str, Any]:
    """Return the arguments for given logs or a situation, which also sets the size."""
    arguments: dict[str, Any] = {}
    for group in ("logs", "situation"):
        if not isinstance(values.get(group, {}), Mapping):
            raise TypeError(f"{group} needs the name of a server, as in '{group}.n1 1, 1, 2'")
    if "logs" in values:
        arguments["logs"] = tuple(
            (name, _as_tuple(terms)) for name, terms in values["logs"].items()
        )
    if "situation" in values:
        lines = values["situation"].items()
        arguments["situation"] = tuple(
            (name, ", ".join(map(str, _as_tuple(line)))) for name, line in lines
        )
        arguments["size"] = values.get("size", len(lines))
    return arguments


def _read_clients(values: Mapping[str, Any], defaults: Any) -> Any:
    clients_class = type(defaults.clients)
    return clients_class(**{**values, "keys": _as_tuple(values.get("keys", clients_class().keys))})


def _as_tuple(value: Any) -> tuple[Any, ...]:
    """Return a tuple, even for a single value, which a scenario contains without a comma."""
    return tuple(value) if isinstance(value, tuple | list) else (value,)


def write_settings(parameters: Any, system: str, *, seed: int, name: str = "scenario") -> Scenario:
    """Return the scenario for these parameters and this seed; `read_settings` converts it back to
    the same values.
    """
    defaults = type(parameters)()
    settings: dict[str, Any] = {
        "size": parameters.size,
        "seed": seed,
        "duration_ms": _to_ms(parameters.duration_us),
    }
    names_after_size = plain_settings(type(defaults))[1:]
    settings |= _find_non_defaults(parameters, defaults, names_after_size)
    if any(parameters.disk_us):
        settings["disk_ms"] = tuple(map(_to_ms, parameters.disk_us))
    settings |= _find_non_defaults(parameters.network, defaults.network, NETWORK)
    settings |= _find_non_defaults(parameters.config, defaults.config, Config._fields)
    clients = _collect_client_settings(parameters.clients, defaults.clients)
    links = {"-".join(link): delay_ms for link, delay_ms in parameters.network.slow_links.items()}
    groups = {
        "without": parameters.rules.off,
        "clients": clients,
        "logs": dict(getattr(parameters, "logs", ())),
        "situation": dict(getattr(parameters, "situation", ())),
        "slow_links": links,
    }
    settings |= {
        key: Frozen(value) if isinstance(value, dict) else value
        for key, value in groups.items()
        if value
    }
    return Scenario(system, Frozen(settings), parameters.faults, name=name)


def _collect_client_settings(clients: Any, run_defaults: Any) -> dict[str, Any]:
    """Return the settings of clients that differ from the defaults. If there are any, include the
    number of clients even if it is the default.
    """
    class_defaults = type(run_defaults)()
    # A run has no clients by default, but `Clients()` has one. So the fields in which these two
    # defaults differ are the numbers of clients.
    counts = {
        name: getattr(clients, name)
        for name in clients._fields
        if getattr(class_defaults, name) != getattr(run_defaults, name)
    }
    return (
        {}
        if clients == run_defaults
        else {**counts, **_find_non_defaults(clients, class_defaults, clients._fields)}
    )


def _find_non_defaults(value: Any, defaults: Any, names: tuple[str, ...]) -> dict[str, Any]:
    return {
        name: getattr(value, name)
        for name in names
        if getattr(value, name) != getattr(defaults, name)
    }


def _to_ms(time_us: int) -> float:
    """Convert to milliseconds, as an integer if possible."""
    return time_us // 1000 if time_us % 1000 == 0 else time_us / 1000
