"""Write a protocol as plain classes, and search for the run that breaks it.

Read in this order:

1. `node`, `rules`, `system`: what you write; `examples`: two-phase commit, Paxos and others
2. `events`, `run`, `handlers`, `steps`: a run is a list of events, played on live nodes
3. `calm`: when the faults end, the protocol must make progress
4. `adversary`, `random_search`, `shrinking`: hostile random runs, for any protocol
5. `exhaustive`, `state_space`: all states of a small protocol
6. `counterexample`, `errors`: what broke, in one sentence
7. `data`, `refusals`, `guard`: what makes it safe to run a beginner's code
8. `sim`, `faults`, `notation`, `wording`: a run as a trace
9. `views`: its animation; `lab`: a run by hand

    from k8sedu import protocol
    from k8sedu.protocol.examples import paxos
    protocol.explore(paxos.system(server=paxos.BreaksPromise))
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.protocol.counterexample import Counterexample as Counterexample
    from k8sedu.protocol.counterexample import Result as Result
    from k8sedu.protocol.errors import BrokenError as BrokenError
    from k8sedu.protocol.errors import CodeError as CodeError
    from k8sedu.protocol.errors import Violation as Violation
    from k8sedu.protocol.events import Calm as Calm
    from k8sedu.protocol.events import Crash as Crash
    from k8sedu.protocol.events import Deliver as Deliver
    from k8sedu.protocol.events import Timeout as Timeout
    from k8sedu.protocol.exhaustive import explore as explore
    from k8sedu.protocol.lab import lab as lab
    from k8sedu.protocol.lab import play as play
    from k8sedu.protocol.node import Node as Node
    from k8sedu.protocol.random_search import find_violation as find_violation
    from k8sedu.protocol.random_search import search as search
    from k8sedu.protocol.rules import World as World
    from k8sedu.protocol.rules import in_chinese as in_chinese
    from k8sedu.protocol.run import Run as Run
    from k8sedu.protocol.run import replay as replay
    from k8sedu.protocol.shrinking import shrink as shrink
    from k8sedu.protocol.sim.replayed import trace_of as trace_of
    from k8sedu.protocol.sim.scenarios import run_scenario as run_scenario
    from k8sedu.protocol.sim.timed import simulate as simulate
    from k8sedu.protocol.system import System as System
    from k8sedu.protocol.wording import Caption as Caption

attach(__name__)
