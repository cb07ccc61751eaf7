"""The settings functions of release 0.1.0, in which Raft and etcd each had their own.

Only older programs use them, through the table in `k8sedu/loading/older_calls.py`. Today's
functions serve both systems, so these only find out which system is meant.
"""

from typing import Any

from k8sedu.etcd.parameters import Parameters as EtcdParameters
from k8sedu.etcd.parameters import read_scenario, write_scenario
from k8sedu.raft import scenario_settings as settings
from k8sedu.raft.parameters import Parameters as RaftParameters
from k8sedu.sim.scenario import Scenario


def read_settings(scenario: Scenario) -> tuple[Any, int]:
    """Return the parameters and the seed of a scenario for Raft or etcd."""
    if scenario.system == "etcd":
        return read_scenario(scenario)
    return settings.read_settings(scenario, RaftParameters, "raft")


def write_settings(
    parameters: RaftParameters | EtcdParameters, *, seed: int, name: str = "scenario"
) -> Scenario:
    """Return the scenario with these parameters and this seed."""
    if isinstance(parameters, EtcdParameters):
        return write_scenario(parameters, seed=seed, name=name)
    return settings.write_settings(parameters, "raft", seed=seed, name=name)
