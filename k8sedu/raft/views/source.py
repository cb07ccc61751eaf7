"""The source of a film: its scenario as text, so that viewers can repeat the run."""

from k8sedu.raft.parameters import Parameters
from k8sedu.raft.scenario_settings import write_settings
from k8sedu.trace import Frozen, Trace


def scenario_text(trace: Trace) -> str:
    """Return the scenario file of this run; for a counterexample, its actions, since they have no
    times.
    """
    if "schedule" in trace.parameters:
        return "\n".join(trace.parameters["schedule"])
    return write_settings(Parameters.thaw(trace.parameters), "raft", seed=trace.seed).format()


def heartbeat_us(trace: Trace) -> int:
    """Return the heartbeat interval of this run; 0 if the trace does not contain it."""
    config = trace.parameters.get("config", Frozen())
    return int(config.get("heartbeat_ticks", 0) * trace.parameters.get("tick_us", 0))
