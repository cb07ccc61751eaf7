"""Lines that name a server by its role: `at 900 crash leader until 2s`.

A role is looked up when its line runs. The script keeps the role, so a fork or another seed finds
its own leader; the steps have the real names.
"""

from collections.abc import Mapping
from functools import partial
from typing import TYPE_CHECKING, Any

from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import quote, unquote, words
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.network_faults import schedule_end
from k8sedu.sim.outcomes import refuse
from k8sedu.trace import Frozen
from k8sedu.trace.script import Outcome

if TYPE_CHECKING:
    from k8sedu.raft.sim.world import World

ROLES = ("leader", "follower")
_STATUS_OF_TARGET = {"restart": "stopped", "resume": "paused"}
"""`restart leader` means the server that was the leader when it crashed."""


class GroupFaults(Kinds):
    """The faults of a Raft group, whose lines can name roles, and can be plain writes."""

    def spell_out(self, text: str) -> str:
        """Return a command as a `request`, and any other text unchanged.

        >>> [Fault.parse(line, "raft").format() for line in ("at 1s x=4", "at 1s put x 4")]
        ['at 1000 request x=4', 'at 1000 request x=4']
        """
        match words(text):
            case ["put", key, value, *options]:
                return " ".join(["request", quote(f"{unquote(key)}={unquote(value)}"), *options])
            case [command, *_] if "=" in command or command.endswith("?"):
                return f"request {text}"
        return text

    def name_line(self, text: str) -> str:
        """Return the name of a line. `x=4` is a "put", as in etcd."""
        verb = text.partition(" ")[0]
        return "put" if verb == "put" or "=" in verb else super().name_line(text)

    def split_until(self, fault: Fault) -> list[Fault]:
        """Keep the fault whole: only `do` knows for which server it has to end."""
        return [fault]

    def do(self, world: Any, fault: Fault) -> Outcome:
        """Apply a fault now, and schedule its opposite. If no server has a role that it names,
        record that the line was refused.
        """
        kind = self[fault.kind]
        holders = self.find_holders(world, fault)
        if obstacle := _find_obstacle(fault, holders):
            why, outcome = obstacle
            world.record("client_request", "", command=kind.words(fault), accepted=False, why=why)
            real_names = tuple(name for name in kind.names(fault) if name not in holders)
            world.script.line.update(targets=real_names)
            return outcome
        arguments = dict(fault.arguments)
        for part in kind.parts:
            if holders and part.form in ("node", "nodes", "groups"):
                arguments[part.field] = _replace_roles(arguments[part.field], holders)
        fault = fault._replace(arguments=Frozen(arguments))
        world.script.line.update(arguments=fault.arguments, targets=kind.names(fault))
        # Split only now, so that the opposite fault names the same server even if its role changes.
        start, *ends = super().split_until(fault)
        outcome = super().do(world, start)
        if ends:
            schedule_end(world, ends[0].at_us, partial(super().do, world, ends[0]))
        return outcome

    def find_holders(self, world: Any, fault: Fault) -> dict[str, str]:
        """Return each role in a fault → who has it now, or an empty name."""
        names = self[fault.kind].names(fault)
        status = _STATUS_OF_TARGET.get(fault.kind, "up")
        # A situation may call one of its servers "leader".
        roles = [name for name in names if name in ROLES and name not in world.servers]
        return {role: find_holder(world, role, status=status, named=names) for role in roles}


def _find_obstacle(fault: Fault, holders: Mapping[str, str]) -> tuple[str, Outcome] | None:
    """Return why a fault cannot run with these holders of its roles, for its step and its line."""
    for role, name in holders.items():
        if not name:
            reason = "none_down" if fault.kind in _STATUS_OF_TARGET else f"no_{role}"
            return f"no {role}", refuse(reason, role=role)
        # `block leader to n1` names no link while n1 leads.
        if name in (fault.arguments.get("sender"), fault.arguments.get("receiver")):
            return f"{name} is the {role}", refuse("same_server", n=name)
    return None


def find_holder(world: World, role: str, *, status: str, named: tuple[str, ...]) -> str:
    """Return the first server of the highest term with this role, or an empty name.

    A follower must be a voter, and none of the servers that the same line has already `named`.
    """
    servers = [
        server
        for server in world.servers.values()
        if server.status == status and server.node.role == role
    ]
    if role == "follower":
        servers = [
            server for server in servers if server.node.is_voter and server.name not in named
        ]
    return max(servers, key=lambda server: server.node.term).name if servers else ""


def _replace_roles(names: Any, holders: Mapping[str, str]) -> Any:
    """Replace the roles in a name, a group of names, or several groups."""
    if not isinstance(names, tuple):
        return holders.get(names, names)
    # In `partition leader | n1 n2`, n1 cannot be on both sides; if it leads, its role decides.
    replaced = (_replace_roles(name, holders) for name in names if name not in holders.values())
    return tuple(filter(None, replaced))
