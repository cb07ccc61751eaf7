"""Faults that all systems support: a node crashes, restarts, pauses or resumes, or receives a
request.

Depending on the system, a node is a server, a machine, a container or the scheduler. Each system
defines the effect.

Left out: faults that only some systems support. Network partitions are in `network_faults`.
"""

from k8sedu.language import Words
from k8sedu.sim.grammar import NODE, UNTIL, Part
from k8sedu.sim.kinds import Kind, Kinds
from k8sedu.sim.outcomes import no_effect
from k8sedu.sim.vocabulary import register
from k8sedu.trace.script import Outcome

crash = Kind(
    "crash",
    (NODE, UNTIL),
    Words("{n} crashes", "{n} 崩溃"),
    icon="cross",
    opposite="restart {node}",
    meaning="The node stops and loses everything that is not on its disk.",
)
restart = Kind(
    "restart",
    (NODE,),
    Words("{n} starts again", "{n} 重新启动"),
    icon="restart",
    meaning="A crashed node starts again from its disk.",
)
pause = Kind(
    "pause",
    (NODE, UNTIL),
    Words("{n} is paused", "{n} 暂停"),
    icon="pause",
    meaning=(
        "The node stops working but keeps its memory, like a process during a long garbage"
        " collection."
    ),
)
resume = Kind(
    "resume",
    (NODE,),
    Words("{n} resumes", "{n} 恢复"),
    icon="play",
    meaning="A paused node continues where it stopped.",
)
request = Kind(
    "request",
    (Part("data", "text"), Part("node", "node", "to", optional=True)),
    meaning="A client sends this request to the named node, or to the leader that it knows.",
)


def blame_status(status: str, *, wanted: str = "") -> Outcome:
    """Return the outcome of a line that does nothing to a node that is "up", "paused" or "stopped".

    Args:
        status: the status of the node.
        wanted: the status that the line would have given it.
    """
    if status == "up":
        return no_effect("already_running")
    if status == "paused":
        return no_effect("already_paused" if wanted == status else "paused")
    return no_effect("already_down" if wanted == status else "crashed")


MACHINE_PHRASES = {
    "stop [the] [replica] NAME": "crash NAME",
    "kill [the] NAME": "crash NAME",
    "start [the] [replica] NAME": "restart NAME",
    "switch off NAME": "crash NAME",
    "switch NAME off": "crash NAME",
    "switch on NAME": "restart NAME",
    "switch NAME on": "restart NAME",
    "unplug NAME": "pause NAME",
    "plug in NAME": "resume NAME",
}
"""What the labs of Borg and of the scheduler call these faults."""

SHARED = Kinds(crash, restart, pause, resume, request, fallback="raft")
"""The shared faults. A line without a system may also use Raft's faults."""

register("", SHARED)
