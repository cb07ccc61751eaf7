"""A system is everything that a search needs: nodes, rules, and the faults that may happen."""

from collections.abc import Callable, Hashable, Iterable, Mapping
from typing import Any

from k8sedu import limits
from k8sedu.protocol.data import pack, unpack
from k8sedu.protocol.errors import refusal
from k8sedu.protocol.node import Node
from k8sedu.protocol.refusals import check_node
from k8sedu.protocol.rules import Rule, World


class System:
    """Nodes and the rules that they must keep. A system never changes: each run gets its own copy
    of the nodes.

    Args:
        nodes: the nodes by name.
        always: the invariants.
        eventually: the progress conditions.
        may_crash: the names of the nodes that may crash and restart.
        may_stay_down: how many of those may stay down while the others must make progress.
        restarts: whether they restart at all. If not, they can only be slow or stay down.
        sketch: a function that roughly describes the world as a hashable value. A random search
            continues from the runs whose sketch is rare.
        reliable: whether every message arrives exactly once in a random search, however late.
            Use it for a protocol that never sends a message again.
        fifo: whether the messages from one node to another arrive in the order in which they were
            sent, and at most once. Unless the system is also `reliable`, some may be lost.

    >>> System({"a": Node(), "b": Node()}, may_crash=["a"])
    <System of a, b>

    Raises:
        CodeError: a node cannot be searched, or a setting does not fit the nodes.
    """

    def __init__(
        self,
        nodes: Mapping[str, Node],
        *,
        always: Iterable[Rule] = (),
        eventually: Iterable[Rule] = (),
        may_crash: Iterable[str] = (),
        may_stay_down: int = 0,
        restarts: bool = True,
        sketch: Callable[[World], Hashable] | None = None,
        reliable: bool = False,
        fifo: bool = False,
    ) -> None:
        _check_nodes(nodes)
        self._blank = {name: (type(node), pack(vars(node), name)) for name, node in nodes.items()}
        self.names = tuple(nodes)
        self.always = _read_rules("always", always)
        self.eventually = _read_rules("eventually", eventually)
        self.may_crash = self._sort_names(may_crash)
        self.may_stay_down = may_stay_down
        self.may_restart = self.may_crash if restarts else ()
        self.sketch = sketch
        self.reliable = reliable
        self.fifo = fifo
        check_count("may_stay_down", may_stay_down)
        if may_stay_down > len(self.may_crash):
            raise refusal(
                "may_stay_down is {down}, expected at most {most}, the length of may_crash",
                "may_stay_down 是 {down}，不能超过 may_crash 的长度 {most}",
                down=may_stay_down,
                most=len(self.may_crash),
            )

    def __repr__(self) -> str:
        return f"<System of {', '.join(self.names)}>"

    def node(self, name: str, packed: bytes | None = None) -> Node:
        """Return a new node: as `__init__` left it, or with these packed variables."""
        cls, blank = self._blank[name]
        node = cls.__new__(cls)
        node.name = name
        node.__dict__ = unpack(packed or blank)
        return node

    def restarted(self, old: Node) -> Node:
        """Return what a crash leaves of a node: only its durable variables."""
        node = self.node(old.name)
        vars(node).update({key: value for key, value in vars(old).items() if key in old.durable})
        return node

    def _sort_names(self, names: object) -> tuple[str, ...]:
        """Return names in the order of the nodes, so that a set of names gives the same search."""
        requested = (
            [names] if isinstance(names, str) or not isinstance(names, Iterable) else list(names)
        )
        for name in requested:
            if name not in self.names:
                raise refusal(
                    "may_crash contains {name!r:.60}, expected one of {names}",
                    "may_crash 中有 {name!r:.60}，应为以下名字之一：{names}",
                    name=name,
                    names=", ".join(self.names),
                )
        return tuple(name for name in self.names if name in requested)


def check_count(name: str, value: object, least: int = 0) -> None:
    """Check that a setting is a whole number of at least `least`.

    Raises:
        CodeError: it is not.
    """
    limits.check_numbers(**{name: value})
    if not isinstance(value, int) or value < least:
        raise refusal(
            "{name} is {value!r:.60}, expected a whole number of at least {least}",
            "{name} 是 {value!r:.60}，应为不小于 {least} 的整数",
            name=name,
            value=value,
            least=least,
        )


def make_node_names(prefix: str, size: int, least: int = 1) -> list[str]:
    """Return the names of `size` nodes.

    >>> make_node_names("p", 3)
    ['p1', 'p2', 'p3']

    Raises:
        CodeError: the size is not a whole number of at least `least`.
    """
    check_count("size", size, least)
    limits.PROTOCOL_NODES.check("the number of nodes", size)
    return [f"{prefix}{number}" for number in range(1, size + 1)]


def check_system(system: object) -> None:
    """Check that a search was given a system.

    Raises:
        CodeError: it was given something else.
    """
    if not isinstance(system, System):
        raise refusal(
            "the search got {got!r:.60}, expected a System",
            "搜索得到的是 {got!r:.60}，应为一个 System",
            got=system,
        )


def _check_nodes(nodes: object) -> None:
    if not isinstance(nodes, Mapping) or not nodes:
        raise refusal(
            "nodes is {nodes!r:.60}, expected a dict such as {{'n1': Server()}}",
            "nodes 是 {nodes!r:.60}，应为 {{'n1': Server()}} 这样的字典",
            nodes=nodes,
        )
    limits.PROTOCOL_NODES.check("the number of nodes", len(nodes))
    for name, node in nodes.items():
        check_node(name, node)


def _read_rules(name: str, setting: Any) -> tuple[Rule, ...]:
    rules = tuple(setting) if isinstance(setting, Iterable) else (setting,)
    if not all(map(callable, rules)):
        raise refusal(
            "{name} is {given!r:.60}, expected a list of functions",
            "{name} 是 {given!r:.60}，应为函数的列表",
            name=name,
            given=setting,
        )
    if rules and not __debug__:
        raise refusal(
            "Python ignores assert statements, so every rule would hold; run it without -O",
            "Python 正在忽略 assert 语句，所有规则都会成立；请去掉 -O 再运行",
        )
    return rules
