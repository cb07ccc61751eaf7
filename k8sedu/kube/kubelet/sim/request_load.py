"""The requests to the Pods of a node."""

from k8sedu.kube.kubelet.sim.node_recording import NodeRecording
from k8sedu.kube.kubelet.sim.node_state import NodeState
from k8sedu.kube.kubelet.sim.requests import Requests


class RequestLoad:
    """The requests to all Pods.

    Args:
        state: the node.
        recording: the recording of the run; each second in which requests arrive is a step.
    """

    def __init__(self, state: NodeState, recording: NodeRecording) -> None:
        self.state = state
        self.recording = recording
        self.requests: dict[str, Requests] = {}
        """Pod → the requests to it."""

    def send(self, name: str, rate: int) -> None:
        """Send this number of requests per second to a Pod from now on."""
        requests = self.requests.setdefault(name, Requests(self.state.now_ms))
        requests.pass_time(self.state.now_ms)
        requests.rate = rate
        self.state.show(name, requests=requests.picture())

    @property
    def next_ms(self) -> int | None:
        """The time when the requests to any Pod next change."""
        due = (
            request_load.next_ms(self.state.find(name))
            for name, request_load in self.requests.items()
        )
        return min((time_ms for time_ms in due if time_ms is not None), default=None)

    def pass_time(self, until_ms: int) -> None:
        """Advance to `until_ms`. The request rates must not change before that time."""
        for requests in self.requests.values():
            requests.pass_time(until_ms)

    def find_way(self, name: str) -> None:
        """Update which container serves the requests to a Pod."""
        state = self.state
        self.requests[name].find_way(
            state.find(name), state.pictures.get(name), is_cut=state.control.is_cut
        )

    def serve(self) -> None:
        """Count the requests since the last step, and record a step for each whole second."""
        now_ms = self.state.now_ms
        for name, requests in self.requests.items():
            requests.pass_time(now_ms)
            self.find_way(name)
            if now_ms % 1_000 == 0 and requests.reported != requests.flow:
                counts = requests.news()
                self.state.show(name, requests=requests.picture())
                self.recording.note("requests", name, **counts)
