"""The scenario of a cluster's run as text, so that viewers of a film can repeat the run."""

from k8sedu.etcd.parameters import Parameters, write_scenario
from k8sedu.trace import Trace


def scenario_text(trace: Trace) -> str:
    """Return the scenario file of this run."""
    # A trace has its faults as lines, so a lab need not format them all again after each action.
    settings = Parameters.thaw({**trace.parameters, "faults": ()})
    head = write_scenario(settings, seed=trace.seed).format()
    return head + "\n".join([*trace.parameters["faults"], ""])
