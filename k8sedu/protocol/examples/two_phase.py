"""Two-phase commit: all participants commit a transaction, or all abort it.

In the first phase, each participant finishes its work and tells the coordinator that it is
*prepared*. From then on it may no longer abort by itself. In the second phase, the coordinator
sends its decision. If the coordinator fails in between, a prepared participant cannot know the
outcome: the protocol *blocks*.

The states are those of the TLA+ specification `TwoPhase`, so its published counts apply: with
`duplicates=True`, 3, 5 and 6 participants have 288, 8,832 and 50,816 states. Whatever a node may do
on its own is a timer.

Source: Gray and Lamport 2006, section 3; Stateright's `examples/2pc.rs` for the first two counts.
Left out: the request to prepare, and sending a message again.
"""

from collections.abc import Callable

from k8sedu import limits
from k8sedu.language import join_with_and, say
from k8sedu.protocol.node import Node
from k8sedu.protocol.rules import World, in_chinese
from k8sedu.protocol.system import System, check_count
from k8sedu.protocol.wording import Caption


class Coordinator(Node):
    """Commits if all participants are prepared in time, and aborts otherwise."""

    durable = ("decision",)

    def __init__(self, participants: list[str]) -> None:
        self.participants = participants
        self.prepared: set[str] = set()
        self.decision: str | None = None

    def start(self) -> None:
        """Wait for the participants, unless the decision is already on the disk."""
        if not self.decision:
            self.set_timer("impatient", 500)

    def on_prepared(self, sender: str) -> None:
        """Count a participant that is prepared."""
        if not self.decision:
            self.prepared.add(sender)
            if len(self.prepared) == len(self.participants):
                self.set_timer("ready", 1)

    def on_ready(self) -> None:
        """Commit, because all participants are prepared."""
        self.decide("committed")

    def on_impatient(self) -> None:
        """Abort, because a participant may have failed."""
        self.decide("aborted")

    def decide(self, decision: str) -> None:
        """Write the decision to the disk, and send it to all participants."""
        self.decision = decision
        self.cancel_timer("ready")
        self.cancel_timer("impatient")
        self.send(self.participants, "decision", decision)

    CAPTIONS = (
        Caption(
            "{name} counts the yes from {sender}", "{name} 记下 {sender} 的赞成票", sets="prepared"
        ),
        Caption(
            "{name} decides that the transaction is {decision}",
            "{name} 做出决定：{decision}",
            sets="decision",
        ),
    )


class Participant(Node):
    """Goes from "working" to "prepared" or "aborted", and then follows the coordinator."""

    durable = ("state",)

    def __init__(self) -> None:
        self.state = "working"

    def start(self) -> None:
        """Do the work, which either succeeds or fails."""
        if self.state == "working":
            self.set_timer("done", 10, 100)
            self.set_timer("failed", 10, 1000)

    def on_done(self) -> None:
        """Promise to commit if the coordinator says so."""
        self.become("prepared")
        self.send("coordinator", "prepared")

    def on_failed(self) -> None:
        """Abort alone, which is safe before the promise."""
        self.become("aborted")

    def on_decision(self, _sender: str, decision: str) -> None:
        """Follow the coordinator."""
        self.become(decision)

    def become(self, state: str) -> None:
        """End the work in this state."""
        self.state = state
        self.cancel_timer("done")
        self.cancel_timer("failed")

    CAPTIONS = (
        Caption("{name} votes yes", "{name} 投赞成票", sends="prepared"),
        Caption(
            "The work of {name} fails, so it aborts",
            "{name} 的工作失败，于是中止",
            on="failed",
            sets="state",
        ),
        Caption(
            "{name} learns the decision: {got.decision}",
            "{name} 得知决定：{got.decision}",
            on="decision",
        ),
        Caption(
            "{name} crashes and forgets “{old.state}”",
            "{name} 崩溃，忘记了“{old.state}”",
            on="crash",
            sets="state",
            mark="mistake",
        ),
    )


def participants_in_state(world: World, *states: str) -> list[str]:
    """Return the participants that are in one of these states."""
    nodes = world.nodes.items()
    return [name for name, node in nodes if name != "coordinator" and node.state in states]


@in_chinese("只要有参与者中止，就没有参与者提交。")
def consistent(world: World) -> None:
    """No participant commits if another one aborts."""
    states = {node.state: name for name, node in world.nodes.items() if name != "coordinator"}
    assert not ("committed" in states and "aborted" in states), say(
        "{one} has committed, but {other} has aborted",
        "{one} 已提交，{other} 却已中止",
        one=states["committed"],
        other=states["aborted"],
    )


@in_chinese("每个正在运行的参与者最终都会提交或中止。")
def all_decide(world: World) -> None:
    """Every running participant commits or aborts."""
    waiting = [
        name
        for name in participants_in_state(world, "working", "prepared")
        if name not in world.down
    ]
    assert not waiting, say(
        "no decision reaches {who}", "{who} 等不到决定", who=join_with_and(waiting)
    )


def system(
    participants: int = 3,
    participant: Callable[[], Node] = Participant,
    coordinator: Callable[[list[str]], Node] = Coordinator,
    *,
    may_stay_down: int = 0,
) -> System:
    """Return a coordinator and the participants p1, p2, …, all of which may crash and restart.

    With `may_stay_down=1`, a random search finds the run in which the protocol blocks.
    """
    check_count("participants", participants, least=1)
    limits.PROTOCOL_NODES.check("the number of nodes", participants + 1)
    names = [f"p{number}" for number in range(1, participants + 1)]
    nodes = {"coordinator": coordinator(names)} | {name: participant() for name in names}
    return System(
        nodes,
        always=[consistent],
        eventually=[all_decide],
        may_crash=nodes,
        may_stay_down=may_stay_down,
        reliable=True,
    )
