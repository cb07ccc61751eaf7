"""The settings of a run that a line of its script can change."""

from k8sedu.sim.faults import Fault
from k8sedu.trace import Frozen, LineRecord, Trace

SETTING_BY_KIND = {"rate": "requests_per_s", "grace": "grace_ms", "sync_period": "min_sync_ms"}
AFFINITY_S = 10_800
"""The default timeout of session affinity in Kubernetes."""


def read_new_value(line: Fault | LineRecord) -> float:
    """Return the value that a line gives its setting, in the setting's unit."""
    return float(line.arguments.per_s if line.kind == "rate" else line.arguments.period_us / 1_000)


def find_setting(trace: Trace, name: str, time_us: int) -> float:
    """Return the value that a setting has at a time.

    >>> from k8sedu import service
    >>> run = service.simulate("at 0.1s rate 4", duration="0.2s")
    >>> [find_setting(run, "requests_per_s", time_us) for time_us in (0, 100_000)]
    [10.0, 4.0]
    """
    for line in reversed(trace.script):
        if line.time_us <= time_us and SETTING_BY_KIND.get(line.kind) == name:
            return read_new_value(line)
    return float(trace.parameters[name])


def read_mode(text: str) -> dict[str, str]:
    """Return the settings of a line `mode`.

    >>> read_mode("ipvs lc")
    {'mode': 'ipvs', 'scheduler': 'lc'}
    """
    mode, _, scheduler = text.partition(" ")
    return {"mode": mode, "scheduler": scheduler or "rr"}


def read_affinity_s(affinity: str, first_s: int) -> int:
    """Return the timeout after a line `affinity`, in a run that has begun with `first_s`."""
    return (first_s or AFFINITY_S) if affinity == "ClientIP" else 0


def read_settings(trace: Trace, time_us: int) -> Frozen:
    """Return the parameters of a run, with the affinity and the mode that it has at a time."""
    settings = trace.parameters
    for line in trace.script:
        if line.time_us <= time_us and line.kind == "mode":
            settings = settings.evolve(**read_mode(line.arguments.mode))
        elif line.time_us <= time_us and line.kind == "affinity":
            seconds = read_affinity_s(line.arguments.affinity, trace.parameters.affinity_seconds)
            settings = settings.evolve(affinity_seconds=seconds)
    return settings
