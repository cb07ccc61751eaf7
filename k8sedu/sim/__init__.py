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
"""

from k8sedu.sim.faults import Fault, FaultError, check_faults
from k8sedu.sim.network import Delivery, Network, NetworkError, Wire, links_between
from k8sedu.sim.recorder import Recorder, RecorderError
from k8sedu.sim.scenario import Scenario, ScenarioError
from k8sedu.sim.seeds import derive, stream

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
