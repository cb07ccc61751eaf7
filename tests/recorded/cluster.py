"""The cluster of a recording: an API server, the controllers, and a clock that jumps to the next
event.
"""

from random import Random
from typing import Any, Protocol

from k8sedu.kube.api.objects import Event, Pod
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.loop import Loop

MOST_ROUNDS = 10_000


class Controller(Protocol):
    """An object with a control loop."""

    loop: Loop


class Cluster:
    """Running controllers."""

    def __init__(self) -> None:
        self.server = ApiServer(Random(1), kinds=Catalog())
        self.controllers: list[Controller] = []
        self.now_ms = 0

    def settle(self, wait_s: int) -> list[str]:
        """Run the controllers for some time, and return their actions."""
        return self.settle_until(self.now_ms + 1000 * wait_s)

    def settle_until(self, until_ms: int) -> list[str]:
        """Run the controllers up to a given time, and return their actions."""
        done: list[str] = []
        for _ in range(MOST_ROUNDS):
            if self.turn(done):
                continue
            due = [each.loop.queue.next_ms for each in self.controllers]
            following = min(
                (when for when in due if when is not None and when <= until_ms), default=None
            )
            if following is None:
                self.now_ms = until_ms
                return done
            self.now_ms = max(self.now_ms, following)
        raise AssertionError("the controllers never come to rest")

    def turn(self, done: list[str]) -> bool:
        """Let each controller process one key, and return whether there was any."""
        told = [controller.loop.step(now_ms=self.now_ms) for controller in self.controllers]
        done += [line for lines in told for line in lines or ()]
        return any(lines is not None for lines in told)

    def kubelet(self, pod: Pod, *, phase: str, ready: bool, restarts: int = 0) -> None:
        """Report the state of a Pod, as its kubelet does."""
        status = "True" if ready else "False"
        before = next((each for each in pod.status.conditions if each.type == "Ready"), None)
        since = (
            before.last_transition_time
            if before is not None and before.status == status
            else to_text(self.now_ms)
        )
        containers = [
            {"name": pod.spec.containers[0].name, "restartCount": restarts, "ready": ready}
        ]
        conditions = [{"type": "Ready", "status": status, "lastTransitionTime": since}]
        document: dict[str, Any] = {
            "phase": phase,
            "conditions": conditions,
            "containerStatuses": containers,
        }
        self.server.patch(Pod, pod.name, {"status": document}, subresource="status")

    def remove(self, pod: Pod) -> None:
        """Report that the containers have ended, so that a terminating Pod is removed."""
        self.server.delete(Pod, pod.name, grace_period_s=0, now_ms=self.now_ms)


class Listening(EventRecorder):
    """Stores the events that it has written since the last query."""

    def __init__(self, server: ApiServer, component: str) -> None:
        super().__init__(server, component)
        self.told: list[Event] = []

    def write(self, *args: Any, **options: Any) -> Event | None:
        """Write an event."""
        event = super().write(*args, **options)
        if event is not None:
            self.told.append(event)
        return event

    def last(self) -> list[list[Any]]:
        """Return type, reason, message and last count of each text. Similar events share an object,
        and each of them has its text.
        """
        return [
            [event.type, event.reason, event.message, event.count]
            for event in {each.message: each for each in self.told}.values()
        ]


class Recording(Protocol):
    """A case that is replayed."""

    def play(self, step: dict[str, Any]) -> dict[str, Any]:
        """Run one step, and return the state after it in the recording's form."""
        ...


def difference(case: dict[str, Any], recording: Recording) -> str:
    """Return the first difference to the recording, or "". Values in `varies` were random and are
    not compared.
    """
    for place, step in enumerate(case["steps"]):
        seen, expected = recording.play(step), step["expect"]
        for name in sorted(seen.keys() | expected.keys()):
            if name not in (*expected.get("varies", ()), "varies") and seen.get(
                name
            ) != expected.get(name):
                return (
                    f"{case['id']}, step {place}: {name} is {seen.get(name)}, expected"
                    f" {expected.get(name)}"
                )
    return ""


def counts(status: Any, *names: str) -> dict[str, int]:
    """Return the numbers of a status that are not 0."""
    document = status.document()
    return {name: document[name] for name in names if document.get(name)}
