"""Find the message that a step handles.

The frame before a step does not always hold that message. It may have waited for a paused or busy
receiver since an earlier step, or may have been sent and delivered without any step in between.
"""

from k8sedu.raft.frames import MessageFrame, frame_of
from k8sedu.trace import Step, Trace

OTHER_CAUSES = frozenset(
    {"election_timeout", "heartbeat_timeout", "client_request", "disk_written", "propose_change"}
)
"""The kinds of steps with which a server begins to act without a message."""


class Arrivals:
    """The messages of one run, by the steps that handle them."""

    def __init__(self, trace: Trace) -> None:
        self._trace = trace

    def find_message(self, step: Step) -> MessageFrame | None:
        """Return the message that a step names, or whose arrival has caused the step."""
        number = self._find_number(step)
        if number is None:
            return None
        for index in range(step.index, -1, -1):
            frame = frame_of(self._trace[index])
            if message := frame["messages"].get(str(number)):
                return message
            for message in frame.get("passed", ()):
                if message["id"] == number:
                    return message
        return None

    def _find_number(self, step: Step) -> int | None:
        for index in range(step.index, -1, -1):
            earlier = self._trace[index]
            if (earlier.time_us, earlier.actor) != (step.time_us, step.actor):
                break
            number = earlier.detail.get("message")
            if isinstance(number, int):
                return number
            if earlier.kind in OTHER_CAUSES:
                break
        return None
