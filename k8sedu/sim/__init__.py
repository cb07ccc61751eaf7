"""The parts that all simulations share: a network, faults, seeds and a recorder.

Read in this order:

1. `seeds`: one stream of random numbers per actor, so that an extra draw by one actor does not
   affect the others
2. `faults`: what goes wrong and when, as values; `kinds`, `vocabulary` and `grammar`: how a system
   defines its kinds of faults; `purposes`, `other_models`: how it answers another model's word;
   `settings`, `durations`: how `simulate` reads its arguments
3. `network`: what happens to a message in transit; `network_faults`: how faults change that
4. `agenda`: scheduled calls on SimPy; `processes`: users' own SimPy processes; `policies`:
   their plain functions
5. `recorder`: how a run becomes a `Trace`; `script_runner`, `outcomes`, `awaited_steps`: how it
   records what each line did; `reconstruction`: the same for a run without that record
6. `scenario`: an experiment as a text file that tests, notebooks and slides share; `reruns`: repeat
   a run, or fork it with a different future; `pins`: the settings in stored files that both ignore
7. `checkpoints` and `saved_state`: how a fork resumes in the middle of a run

Nothing in this package depends on a particular system: the network treats all nodes alike.

    from k8sedu.sim import Network, crash, partition
"""

from importlib.util import find_spec
from typing import TYPE_CHECKING, Any

from k8sedu.loading.contents import missing, special_names
from k8sedu.sim import faults
from k8sedu.sim.faults import Fault, FaultError, check_faults
from k8sedu.sim.network import Delivery, Network, NetworkError, Wire, links_between
from k8sedu.sim.recorder import Recorder, RecorderError
from k8sedu.sim.scenario import Scenario, ScenarioError
from k8sedu.sim.seeds import derive, stream

if TYPE_CHECKING:
    from k8sedu.sim.fault_signatures import *  # noqa: F403 (a stub, for editors)

__all__ = [
    "Delivery",
    "Fault",
    "FaultError",
    "Network",
    "NetworkError",
    "Recorder",
    "RecorderError",
    "Scenario",
    "ScenarioError",
    "Wire",
    "check_faults",
    "derive",
    "links_between",
    "stream",
]
# Type checkers read the list above. At run time, `__getattr__` adds the kinds of faults to it, and
# Python calls `__getattr__` only for a name that the module lacks.
_OWN_NAMES = globals().pop("__all__")


def __getattr__(name: str) -> Any:
    """Return a kind of fault by its name, such as `crash`."""
    if name == "__all__":
        return sorted([*_OWN_NAMES, *faults.kind_names()])
    # `from k8sedu.sim import kinds` asks here before it imports the file, and must not load Raft.
    may_be_fault = name.isidentifier() and name[0] != "_" and not find_spec(f"{__name__}.{name}")
    if may_be_fault and name in faults.kind_names():
        return getattr(faults, name)
    raise missing(__name__, name)


def __dir__() -> list[str]:
    """Return the names for the Tab key."""
    return [*special_names(__name__), *_OWN_NAMES, *faults.kind_names(), "faults"]
