"""Actions on a group as values: an action is one line of text, and a list of them is a schedule.

Messages are named by kind and link: `append_entries n1->n2` is the oldest one of that kind on that
link, `#2` the second oldest. So a schedule stays valid when earlier actions are removed, for
example to shorten a counterexample; a sequential number would then refer to a different message.

Left out: time. A schedule defines only the order of actions; `schedule_trace` adds times for films.
"""

from typing import NamedTuple

from k8sedu.errors import K8sEduError

NODE_ACTIONS = {
    "timeout": "its election timer expires",
    "wait": "its clock advances until just before its election timer expires",
    "heartbeat": "its next timer as leader expires",
    "crash": "it loses everything that is not on its disk",
    "restart": "it restarts from its disk",
    "unsafe_disk": (
        "COUNT: its disk confirms writes before they are stored; a crash loses the last COUNT"
    ),
    "compact": "it replaces the applied part of its log with a snapshot",
    "propose": "TEXT: it receives a command, without a session",
    "request": (
        "CLIENT COMMAND: a client sends it a request; without an answer the client keeps waiting"
    ),
    "retry": "CLIENT: a waiting client sends it the same request again",
    "read": "CLIENT KEY: a client reads a value from it, without a log entry",
    "change": "TEXT: it receives a membership change, such as `add n4`",
    "transfer": "NODE: it transfers leadership to NODE",
}
"""The actions on one server, and their meaning."""

GROUP_ACTIONS = {
    "deliver": "MESSAGE arrives",
    "drop": "MESSAGE is lost",
    "duplicate": "MESSAGE is duplicated",
    "cut": "A->B: the link from A to B is cut; messages wait",
    "partition": "A B | C D: all links between the sides are cut",
    "heal": "all links are restored",
}
"""The actions on the network, and their meaning."""


class ActionError(K8sEduError, ValueError):
    """The line is not an action."""


class Action(NamedTuple):
    """One action on a group.

    >>> Action.parse("request n1 c1 x+=1")
    Action(kind='request', node='n1', text='c1 x+=1')
    >>> print(Action.parse("deliver append_entries n1 -> n2"))
    deliver append_entries n1->n2
    """

    kind: str
    node: str = ""
    text: str = ""

    @classmethod
    def parse(cls, line: str) -> Action:
        """Parse an action from a line of text.

        Raises:
            ActionError: the kind is unknown, or a server is missing.
        """
        kind, _, arguments = line.strip().partition(" ")
        if kind in GROUP_ACTIONS:
            single_spaced = " ".join(arguments.split())
            around_arrows = [part.strip() for part in single_spaced.split("->")]
            return cls(kind, "", "->".join(around_arrows))
        if kind not in NODE_ACTIONS:
            known_kinds = ", ".join((*NODE_ACTIONS, *GROUP_ACTIONS))
            raise ActionError(f"unknown action {line.strip()!r}, expected one of {known_kinds}.")
        node, _, text = arguments.strip().partition(" ")
        if not node:
            raise ActionError(
                f"incomplete action {line.strip()!r}, expected a server name after {kind!r}."
            )
        return cls(kind, node, text.strip())

    def __str__(self) -> str:
        return " ".join(part for part in self if part)


def parse_schedule(text: str) -> tuple[Action, ...]:
    """Parse one action per line; empty lines and `# comments` are skipped.

    >>> [
    ...     str(action)
    ...     for action in parse_schedule('''
    ...     timeout n1        # n1 stands for election
    ...     deliver request_vote n1->n2
    ... ''')
    ... ]
    ['timeout n1', 'deliver request_vote n1->n2']

    Raises:
        ActionError: with the number of the line.
    """
    actions = []
    for number, line in enumerate(text.splitlines(), start=1):
        # A comment's `#` is followed by a space or ends the line, unlike the `#2` of a message.
        body = f"{line} ".partition(" # ")[0].strip()
        if body and not body.startswith("#"):
            try:
                actions.append(Action.parse(body))
            except ActionError as error:
                raise ActionError(f"line {number}: {error}") from None
    return tuple(actions)


def parse_message_name(text: str) -> tuple[str, str, str, int]:
    """Parse a message's name: kind, sender, receiver, and its position among the messages of that
    kind on that link, starting at 0.

    >>> parse_message_name("append_entries n1->n2 #2")
    ('append_entries', 'n1', 'n2', 1)

    Raises:
        ActionError: the name does not have that form.
    """
    kind, _, link_and_position = text.partition(" ")
    link, _, position = link_and_position.partition(" #")
    sender, arrow, receiver = link.strip().partition("->")
    if not arrow or (position and not position.isdecimal()):
        raise ActionError(
            f"invalid message {text!r}, expected a form such as 'append_entries n1->n2' or"
            " 'append_entries n1->n2 #2'."
        )
    return kind, sender, receiver, int(position or 1) - 1
