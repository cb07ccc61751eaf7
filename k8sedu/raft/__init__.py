"""Raft: how a few servers agree on one log, even if some of them crash.

Read in this order:

1. `algorithm/`: the algorithm itself, from messages and the log to a whole server, with
   RequestVote, AppendEntries and InstallSnapshot
2. `papers/`: the figures and curves of the paper; `situations/`: your own logs
3. `safety/`: what must always hold
4. `drivers/`: servers with disks and clients, without time
5. `counterexamples/`: the search for a run that violates an invariant
6. `written/`: two functions of Raft that you write yourself, and the checks for them
7. `whole/`: a whole server that you write yourself, in four stages
8. `sim/`: clusters in simulated time, with their `faults/`, `parameters` and `frames`
9. `views/`, `lab`: animations and charts, and the lab in which you break things yourself

The names below are loaded on first use, which keeps `import k8sedu.raft` fast.

>>> from k8sedu import raft
>>> trace = raft.simulate(size=3, seed=7, duration="500ms")
>>> trace[-1].frame.nodes.n1.term
1
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.raft import sim as sim
    from k8sedu.raft import views as views
    from k8sedu.raft.algorithm import quorum as quorum
    from k8sedu.raft.algorithm.config import Config as Config
    from k8sedu.raft.algorithm.messages import Entry as Entry
    from k8sedu.raft.algorithm.messages import Message as Message
    from k8sedu.raft.algorithm.node import Node as Node
    from k8sedu.raft.algorithm.rules import RULES as RULES
    from k8sedu.raft.algorithm.rules import Rules as Rules
    from k8sedu.raft.counterexamples import search as search
    from k8sedu.raft.counterexamples.search import find_violation as find_violation
    from k8sedu.raft.drivers.group import Group as Group
    from k8sedu.raft.lab import lab as lab
    from k8sedu.raft.papers import figures as _figures
    from k8sedu.raft.safety import invariants as invariants
    from k8sedu.raft.safety.checker import check as check
    from k8sedu.raft.sim import Clients as Clients
    from k8sedu.raft.sim import run_scenario as run_scenario
    from k8sedu.raft.sim import scenario_of as scenario_of
    from k8sedu.raft.sim import simulate as simulate
    from k8sedu.raft.situations.situation import Situation as Situation
    from k8sedu.raft.whole.verdict import check_server as check_server
    from k8sedu.raft.written.examination import examine as examine

    paper = _figures

attach(__name__)
