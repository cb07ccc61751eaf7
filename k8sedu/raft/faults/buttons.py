"""What the lab's buttons and menus say, as script lines.

Most are other words for a fault. The rest depend on the state of the group when their line runs.
"""

from functools import partial
from typing import TYPE_CHECKING, cast

from k8sedu.language import Words
from k8sedu.raft.faults.orders import current_leader, turn_away
from k8sedu.sim.grammar import Part
from k8sedu.sim.kinds import Kind, Kinds
from k8sedu.sim.outcomes import no_effect, refuse
from k8sedu.sim.vocabulary import vocabulary_of
from k8sedu.trace.script import Outcome

if TYPE_CHECKING:
    from k8sedu.raft.sim.world import World

PHRASES = {
    "stop [the] [member] NAME": "crash NAME",
    "crash the NAME": "crash NAME",
    "restart crashed servers": "restart_all",
    "kill [the] NAME": "crash NAME",
    "restart [stopped] servers": "restart_all",
    "restart members": "restart_all",
    "restart the [member] NAME": "restart NAME",
    "start all [servers]": "restart_all",
    "start [the] NAME [again]": "restart NAME",
    "isolate [the] NAME [from all others]": "partition NAME",
    "cut off [the] NAME": "partition NAME",
    "cut [the] NAME off": "partition NAME",
    "heal [the] network": "heal",
    "time out NAME [now]": "timeout NAME",
    "align timers": "align_timers",
    "spread timers": "spread_timers",
    "send [a] request TEXT to NAME": "request TEXT to NAME",
    "send [a] request TEXT": "request TEXT",
    "client request TEXT": "request TEXT",
    "take [a] snapshot [of] [on] NAME": "snapshot NAME",
    "transfer leadership [to] NAME": "transfer to NAME",
    "add NAME [as] [a] [voter]": "add_voter NAME",
    "make NAME [a] learner": "add_learner NAME",
    "remove NAME from the group": "remove NAME",
    "delay NUMBER by MS [ms]": "delay_message NUMBER by MS",
}
SERVER = Part("server", "node")
MEMBERSHIP_CHANGES = ("change", "add_voter", "add_learner", "remove")


@(
    Kind("reconnect", (SERVER,), step="heal", acts_on=("server", "client"))
    .offer(Words("reconnect", "重新连接（reconnect）"), "cut off")
    .does
)
def reconnect(world: World, *, server: str) -> Outcome:
    """Bring a node back to the largest side of the network; other nodes stay cut off."""
    others = [name for name in world.servers if name != server]
    has_changed = world.wire.reconnect(server, peers=others)
    world.redraw()
    world.record("heal", "", reconnected=server)
    return Outcome() if has_changed else no_effect("not_cut_off")


@Kind("restart_all", step="restart", acts_on=("group",)).does
def restart_all(world: World) -> Outcome:
    """Restart all crashed servers."""
    crashed = tuple(name for name, server in world.servers.items() if server.status == "stopped")
    world.script.line.update(targets=crashed)
    for name in crashed:
        _find_kind(world, "restart").do(world, node=name)
    return Outcome() if crashed else no_effect("none_crashed")


@(
    Kind("add_voter", (SERVER,), step="propose_change", acts_on=("server",))
    .offer(Words("add it as a voter", "加入集群（有投票权）"), "spare", "learner")
    .does
)
def add_voter(world: World, *, server: str) -> Outcome:
    """Make a spare server or a learner a voter."""
    return _change_one_member(world, server, kind="add_voter")


@(
    Kind("add_learner", (SERVER,), step="propose_change", acts_on=("server",))
    .offer(Words("make it a learner", "设为学习者"), "spare", "follower")
    .does
)
def add_learner(world: World, *, server: str) -> Outcome:
    """Make a spare server or a voter a learner."""
    return _change_one_member(world, server, kind="add_learner")


@(
    Kind("remove", (SERVER,), step="propose_change", acts_on=("server",))
    .offer(Words("remove from the group", "移出集群（remove）"), "member")
    .does
)
def remove(world: World, *, server: str) -> Outcome:
    """Remove a server from the group."""
    return _change_one_member(world, server, kind="remove")


def _change_one_member(world: World, server: str, *, kind: str) -> Outcome:
    leader = current_leader(world)
    if leader is None or not leader.is_free:
        retry = partial(_change_one_member, world, server, kind=kind)
        return turn_away(world, leader, f"{kind} {server}", retry)
    membership = leader.node.membership
    voters = tuple(name for name in membership.voters if name != server)
    learners = tuple(name for name in membership.learners if name != server)
    if kind == "add_voter":
        voters += (server,)
    elif kind == "add_learner":
        learners += (server,)
    # A change without operations would mean "leave the joint configuration".
    is_same = set(voters) == set(membership.voters) and set(learners) == set(membership.learners)
    if is_same:
        return no_effect("unchanged")
    if not voters:
        return refuse("last_voter")
    return _find_kind(world, "change").do(world, voters=voters, learners=learners)


def _find_kind(world: World, name: str) -> Kind:
    """Return a fault of the running system, since etcd gives some of them its own effect."""
    return cast("Kinds", vocabulary_of(world.recorder.system))[name]
