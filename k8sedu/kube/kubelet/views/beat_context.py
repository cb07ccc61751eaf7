"""The data from which a beat's caption is written."""

from typing import NamedTuple

from k8sedu.kube.kubelet.messages import errored_probe, unhealthy_probe
from k8sedu.kube.kubelet.views.beats import Beat, container_of
from k8sedu.language import Words, join_with_and
from k8sedu.trace import Frozen, Step, Trace

MEBIBYTE = 2**20


class BeatContext(NamedTuple):
    """A beat with the data for its caption."""

    beat: Beat
    before: Frozen
    after: Frozen
    """The pictures of the container before and after the beat, or of the Pod if there is no
    container.
    """
    why: str = ""
    """The message of the previous event."""
    labels: tuple[str, ...] = ()
    """The name of each step's container as a sentence has it, or else that of its Pod."""

    @property
    def label(self) -> str:
        """The last of the `labels`."""
        return self.labels[-1] if self.labels else self.name or self.pod

    @property
    def name(self) -> str:
        """The name of the container."""
        return container_of(self.beat.step)

    @property
    def pod(self) -> str:
        """The name of the Pod."""
        return self.beat.pod

    @property
    def detail(self) -> Frozen:
        """The details of the beat's step."""
        return self.beat.step.detail

    @property
    def probe(self) -> str:
        """The kind of probe, if the step is a probe or the event of its failure."""
        message = self.detail.get("message", "")
        return str(self.detail.get("probe") or unhealthy_probe(message) or errored_probe(message))

    @property
    def frame(self) -> Frozen:
        """The frame of the whole node."""
        return self.beat.step.frame or Frozen(pods=Frozen())

    @property
    def names(self) -> Words:
        """The names of all containers in the beat."""
        names = [container_of(step) for step in self.beat.steps]
        return join_with_and(names)


def label_container(trace: Trace, step: Step, target: str) -> str:
    """Return the name of "pod/container" in a sentence. It includes the Pod once the run has had
    several, because containers of different Pods often have the same name.
    """
    pod, _, name = target.rpartition("/")
    pods = set(trace[0].frame.pods) if trace[0].frame else set()
    pods.update(line.detail.pod for line in trace.where("create") if line.index <= step.index)
    return target if pod and len(pods) > 1 else name


def read_finding(state: Frozen, topic: str) -> Frozen:
    """Return a finding about a Pod or a container, which is empty if there is none."""
    finding: Frozen = state.get("findings", Frozen()).get(topic, Frozen())
    return finding


def read_obstacle(pod: Frozen) -> Frozen:
    """Return why a Pod is not ready, unless an exit since its last status has outdated that."""
    ready = read_finding(pod, "ready")
    states = (pod.containers[name].state for name in ready.get("running", ()))
    return ready if all(state in ("running", "stopping") for state in states) else Frozen()


def read_stop(container: Frozen, fallback_cause: str = "") -> Frozen:
    """Return why the kubelet stops a container. A run from before 0.9.0 has only the cause."""
    if "findings" in container:
        return read_finding(container, "stop")
    cause = container.get("cause") or fallback_cause
    if cause not in container.get("probes", ()):
        return Frozen(reason=cause) if cause else Frozen()
    return Frozen(reason=cause, probe=Frozen(threshold=container.probes[cause].needed))


def read_ending(container: Frozen) -> Frozen:
    """Return how a container's last run has ended, as far as its run has recorded that."""
    if "findings" in container:
        return read_finding(container, "exit")
    return Frozen(
        reason="",
        code=container.exit_code,
        is_oom=container.reason == "OOMKilled",
        policy=container.get("policy", "Never"),
        stop=read_stop(container),
    )


def mebibytes(amount: int) -> str:
    """Format an amount of memory as in a manifest.

    >>> mebibytes(209_715_200)
    '200Mi'
    """
    return f"{amount / MEBIBYTE:.0f}Mi"
