"""Why a replica is the master or is not, and why the cell has no master."""

from collections.abc import Iterator

from k8sedu.borg.frames import sides_of
from k8sedu.borg.master.borgmaster import SCHEDULER
from k8sedu.borg.views.cell_board import ROLES, describe_status
from k8sedu.borg.views.explainer.history import BorgPast
from k8sedu.borg.views.outages import find_master_outage
from k8sedu.borg.views.sides import count_quorum, find_majority
from k8sedu.language import Words, join_with_and, say
from k8sedu.stage.explanation import Answer, Entry
from k8sedu.workload.views.past import write_state


def explain_replica(past: BorgPast, name: str) -> Answer:
    """Return a replica's role with its causes."""
    replicas = past.frame.more.replicas
    if replicas[name].role == "down":
        causes = past.cite(past.find_last("replica_down", actor=name))
    else:
        causes = past.explain_minority(name, past.question.step)
        loss = past.find_last("master_lost", "master_ready", actor=name)
        if loss and loss.kind == "master_lost":
            causes += past.explain_master_loss(loss)
        # The election that a former leader won says nothing about its role now.
        win = past.find_last("become_leader")
        if replicas[name].role == "leader":
            causes += _explain_election(past, replicas[name].term)
        elif win and replicas[win.actor].role == "leader":
            causes += _explain_election(past, win.detail.term)
    history = past.cite(
        *past.list_steps("replica_down", "replica_up", "master_ready", actor=name),
        past.find_last("grant_vote", "election_timeout", actor=name),
        past.find_last("partition", "heal"),
    )
    state = write_state(name, *_describe_replica(past, name))
    return Answer(state, causes, history, past.draw_cell, (name,))


def explain_master(past: BorgPast) -> Answer:
    """Explain the working master, or why there is none."""
    parts = past.frame.more
    targets = ("master", *parts.replicas)
    if parts.ready:
        return explain_replica(past, parts.ready)._replace(targets=targets)
    causes = past.explain_failover(past.question.step, past.question.step)
    for replica in parts.replicas.values():
        if replica.is_rebuilding:
            causes += _explain_election(past, replica.term)
    status, _ = describe_status(past.frame)
    history = past.cite(past.find_last("election_timeout", after=past.find_last("master_ready")))
    state = write_state("Borgmaster", status, *_describe_quorum(past))
    return Answer(state, causes, history, past.draw_cell, targets)


def explain_scheduler(past: BorgPast) -> Answer:
    """Explain whether the scheduler runs, and whether it has a master to work with."""
    answer = past.explain_component(SCHEDULER)._replace(draw=past.draw_cell)
    if not past.frame.more.scheduler.works or not find_master_outage(past.frame):
        return answer
    fact = Words("up, but no master can record its decisions", "运行中，但没有主控能记录它的决定")
    causes = past.explain_failover(past.question.step, past.question.step)
    return answer._replace(state=write_state(SCHEDULER, fact), causes=causes)


def _describe_quorum(past: BorgPast) -> Iterator[Words]:
    if majority := find_majority(past.frame):
        yield say("{x} form a quorum", "{x} 构成法定人数", x=join_with_and(majority))
    elif sides_of(past.frame):
        templates = "no quorum of {n} replicas", "达不到 {n} 个副本的法定人数"
        yield say(*templates, n=count_quorum(past.frame))


def _describe_replica(past: BorgPast, name: str) -> Iterator[Words]:
    parts = past.frame.more
    replica = parts.replicas[name]
    if replica.role == "down":
        yield ROLES[replica.role]
        return
    yield Words("the master", "主控") if name == parts.ready else ROLES[replica.role]
    yield say("term {n}", "任期 {n}", n=replica.term)
    sides = sides_of(past.frame)
    if others := [peer for side in sides if name not in side for peer in side]:
        yield say("cut off from {x}", "与 {x} 断开", x=join_with_and(others))
    if past.explain_minority(name, past.question.step):
        yield Words("cannot reach a quorum", "联系不上法定人数")


def _explain_election(past: BorgPast, term: int) -> Iterator[Entry]:
    """Yield how the leader of a term was elected, and why its predecessor had to go."""
    win = past.find_last("become_leader", term=term)
    if win is None:
        return
    previous = past.find_last("become_leader", until=past.run[win.index - 1])
    timeout = past.find_last("election_timeout", actor=win.actor, after=previous, until=win)
    yield from past.cite(win, past.find_last("master_ready", term=term))
    if previous:
        crash = past.find_last("replica_down", actor=previous.actor, after=previous, until=win)
        yield from past.cite(timeout)
        yield from past.cite(crash) or past.explain_minority(previous.actor, win)
