"""The four stages of the task. Each stage keeps the rules of the earlier ones, and adds something.

>>> list(STAGES)
['election', 'replication', 'persistence', 'store']
"""

import inspect
from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from typing import Any, NamedTuple

from k8sedu.protocol.errors import refusal
from k8sedu.protocol.node import Node
from k8sedu.protocol.rules import Rule
from k8sedu.protocol.system import System, check_count
from k8sedu.protocol.transcript import Scripts, Task
from k8sedu.raft.whole import rules
from k8sedu.raft.whole.client import Client, Request
from k8sedu.raft.whole.reasons import REASONS
from k8sedu.raft.whole.scripts import SCRIPTS, play_script
from k8sedu.raft.whole.state import layout_of

SIZES = (3, 3, 3, 3, 4, 5)
"""Most mistakes show soonest with three servers. A wrong majority needs four, and a vote that is
counted twice needs five.
"""

_VOTES = (
    rules.election_safety,
    rules.terms_never_fall,
    rules.votes_are_final,
    rules.votes_go_to_candidates,
    rules.leaders_have_a_majority,
)
_LOGS = (
    rules.votes_need_a_current_log,
    rules.newer_logs_get_votes,
    rules.log_matching,
    rules.state_machine_safety,
    rules.leader_completeness,
    rules.matches_are_true,
    rules.commits_are_safe,
)
_PROGRESS = (rules.one_leader_stays, rules.followers_catch_up, rules.requests_are_answered)

_WRITES = {
    "c1": [(key, "+=", 1) for key in ("tea", "rice", "milk", "salt")],
    "c2": [(key, "+=", 1) for key in ("jam", "figs", "oats", "nuts")],
}
"""Each request has its own key, by which `answers_are_committed` finds it in any kind of entry."""
_READS_AND_WRITES = {
    "c1": [("x", "+=", 1), ("x", "?", 0), ("x", "+=", 2), ("y", "?", 0), ("x", "?", 0)],
    "c2": [("x", "+=", 10), ("x", "+=", 20), ("x", "?", 0), ("y", "+=", 40), ("x", "?", 0)],
}
"""Each sum can only be made of one set of additions, so an answer shows which of them it saw."""


class Stage(NamedTuple):
    """What a stage demands of a server."""

    always: tuple[Rule, ...]
    eventually: tuple[Rule, ...]
    requests: Mapping[str, Sequence[Request]]
    """The requests of each client."""
    restarts: bool
    steps: int
    """The budget of the search."""


_ELECTIONS = (rules.watch_elections, *_VOTES)
_REPLICATION = (rules.watch_logs, *_VOTES, *_LOGS, rules.answers_are_committed)
_STORE = (*_REPLICATION, rules.linearizable)

STAGES = {
    "election": Stage(_ELECTIONS, _PROGRESS[:1], {}, restarts=False, steps=30_000),
    "replication": Stage(_REPLICATION, _PROGRESS, _WRITES, restarts=False, steps=150_000),
    "persistence": Stage(_REPLICATION, _PROGRESS, _WRITES, restarts=True, steps=150_000),
    "store": Stage(_STORE, _PROGRESS, _READS_AND_WRITES, restarts=True, steps=200_000),
}


def stage_named(stage: object) -> Stage:
    """Return the stage with this name, or the stage itself.

    Raises:
        CodeError: there is no such stage.
    """
    if isinstance(stage, Stage):
        return stage
    if not isinstance(stage, str) or stage not in STAGES:
        raise refusal(
            "the stage is {stage!r:.60}, expected one of {names}",
            "阶段是 {stage!r:.60}，应为以下之一：{names}",
            stage=stage,
            names=", ".join(STAGES),
        )
    return STAGES[stage]


def group(server: type[Node], stage: str | Stage = "store", *, size: int = 3) -> System:
    """Return the servers n1, n2, … of this class, with the clients and rules of a stage.

    Raises:
        CodeError: the class is not a server, or the stage does not exist.
    """
    spec = stage_named(stage)
    check_count("size", size, least=2)
    _check_class(server)
    names = [f"n{number}" for number in range(1, size + 1)]
    server_class: Any = server
    nodes = {name: server_class([peer for peer in names if peer != name]) for name in names}
    clients = {name: Client(names, requests) for name, requests in spec.requests.items()}
    largest_minority = (size - 1) // 2
    return System(
        nodes | clients,
        always=spec.always,
        eventually=spec.eventually,
        may_crash=names,
        may_stay_down=largest_minority,
        restarts=spec.restarts,
        sketch=rules.sketch if spec.requests else None,
    )


def groups(server: type[Node], stage: str | Stage, sizes: Sequence[int] = SIZES) -> list[System]:
    """Return a group for each of the sizes. A size that is repeated gets more runs."""
    by_size = {size: group(server, stage, size=size) for size in sizes}
    return [by_size[size] for size in sizes]


def task(
    stage: str,
    *,
    steps: int,
    sizes: Sequence[int] = SIZES,
    seed: int = 0,
    eventually: Iterable[Rule] = (),
    requests: Mapping[str, Sequence[Request]] | None = None,
    strict: bool = False,
) -> Task:
    """Return a stage as a homework task, optionally with more progress conditions or with other
    requests. A `strict` task also plays the scripted leader changes of its sizes, and its store
    must commit a write before it answers.
    """
    base_stage = stage_named(stage)
    if stage == "store" and not strict:
        always = (rule for rule in base_stage.always if rule is not rules.answers_are_committed)
        base_stage = base_stage._replace(always=tuple(always))
    task_stage = base_stage._replace(
        eventually=(*base_stage.eventually, *eventually), requests=requests or base_stage.requests
    )

    def observe(server: Node, first: Node) -> dict[str, Any]:
        return layout_of(first, has_log=bool(task_stage.requests)).read(server)._asdict()

    def scripts_of(server: type[Node]) -> Scripts:
        # A script needs the two clients of "replication", whatever the task's own requests are.
        return {
            group(server, "replication", size=size): partial(play_script, script)
            for size, script in SCRIPTS
            if strict and task_stage.requests and size in sizes
        }

    systems = partial(groups, stage=task_stage, sizes=sizes)
    return Task(systems, observe, steps, seed, reasons=REASONS, scripts=scripts_of)


def _check_class(server: object) -> None:
    if not isinstance(server, type) or not issubclass(server, Node):
        raise refusal(
            "the server is {server!r:.60}, expected the class itself, defined as `class"
            " Server(Node)`",
            "服务器是 {server!r:.60}，应为类本身，并且定义为 `class Server(Node)`",
            server=server,
        )
    try:
        inspect.signature(server.__init__).bind(None, [])
        takes_peers = server.__init__ is not Node.__init__
    except TypeError:
        takes_peers = False
    if not takes_peers:
        raise refusal(
            "{cls} needs the method `__init__(self, peers)`, which gets the other servers' names",
            "{cls} 需要方法 `__init__(self, peers)`，它的参数是其他服务器的名字",
            cls=server.__name__,
        )
