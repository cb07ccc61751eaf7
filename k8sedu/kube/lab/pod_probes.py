"""The probe settings of the Pod lab. Each setting edits the manifest, which alone decides the run.

The settings belong to the first container that has a probe, or else to the first container. They
apply to its namesakes in all Pods, as if the Pods came from one template.
"""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.api import manifest as manifests
from k8sedu.kube.api.objects.pod import Container, Pod, Probe, TcpSocket
from k8sedu.kube.kubelet.behavior import ProbeKind
from k8sedu.kube.kubelet.behavior_language import read_scenario
from k8sedu.kube.kubelet.probing import probe_of
from k8sedu.kube.kubelet.sim.api_link import usual_behavior
from k8sedu.kube.kubelet.sim.manifest import read_pods
from k8sedu.language import Words, say
from k8sedu.stage.animation.document import Control, Slider, Toggle
from k8sedu.stage.widgets.running_lab import LabActionError, read_number

DEFAULT_PORT = 8080
CHECKS = ("http_get", "tcp_socket", "exec", "grpc")
"""The fields that say what a probe checks."""
PROBES: dict[ProbeKind, Words] = {
    "liveness": Words("liveness probe", "存活探针"),
    "startup": Words("startup probe", "启动探针"),
    "readiness": Words("readiness probe", "就绪探针"),
}
"""A kind of probe, which is also the id of its switch → its name."""


class _Field(NamedTuple):
    """A number in a probe."""

    attribute: str
    label: Words
    low: int
    high: int
    form: str


FIELDS = {
    "period": _Field("period_seconds", Words("period", "周期"), 1, 30, "{} s"),
    "threshold": _Field("failure_threshold", Words("threshold", "阈值"), 1, 20, "{}"),
    "delay": _Field("initial_delay_seconds", Words("delay", "延迟"), 0, 60, "{} s"),
}
SETTINGS: dict[str, tuple[ProbeKind, _Field | None]] = {
    **{kind: (kind, None) for kind in PROBES},
    **{f"{kind}_{name}": (kind, field) for kind in PROBES for name, field in FIELDS.items()},
}
"""The id of a control, such as "liveness_period" → its probe, and its field unless it is a switch.
"""


def list_probe_settings(manifest: str) -> Iterator[Control]:
    """Yield a switch for each kind of probe, followed by its sliders if the probe exists."""
    container = _choose_container(manifest)
    for kind, label in PROBES.items():
        probe = probe_of(container, kind)
        yield Toggle(kind, label, probe is not None)
        if probe is None:
            continue
        for name, field in FIELDS.items():
            value = getattr(probe, field.attribute)
            yield Slider(
                id=f"{kind}_{name}",
                label=Words(f"{kind} {field.label.en}", label.zh + field.label.zh),
                low=field.low,
                high=max(field.high, value),
                step=1,
                value=value,
                form=field.form,
            )


def change_probe(manifest: str, behavior: str, setting: str, value: object) -> str:
    """Return a manifest with another value for one of the `SETTINGS`.

    Raises:
        LabActionError: the setting is a number of a probe that does not exist, or is too small.
    """
    chosen = _choose_container(manifest)
    kind, field = SETTINGS[setting]
    if field is not None and probe_of(chosen, kind) is None:
        forms = "{name} has no {probe}; switch it on first.", "{name} 没有{probe}，请先开启它。"
        raise LabActionError(say(*forms, name=chosen.name, probe=PROBES[kind]).in_())
    if field is not None and read_number(value) < field.low:
        raise LabActionError(f"got {value} for {setting}, expected at least {field.low}.")

    def change(pod: Pod, container: Container) -> Container:
        if container.name != chosen.name:
            return container
        probe = probe_of(container, kind) or _make_probe(pod, container, behavior)
        if field is None:
            return container.evolve(**{f"{kind}_probe": probe if value else None})
        return container.evolve(**{f"{kind}_probe": probe.evolve(**{field.attribute: value})})

    objects = list(manifests.load(manifest))
    for position, item in enumerate(objects):
        if isinstance(item, Pod):
            containers = tuple(change(item, container) for container in item.spec.containers)
            objects[position] = item.evolve(spec=item.spec.evolve(containers=containers))
    return manifests.to_yaml(*objects)


def _choose_container(manifest: str) -> Container:
    pods, _ = read_pods(manifest)
    containers = [container for pod in pods.values() for container in pod.spec.containers]
    return next(filter(_list_probes, containers), containers[0])


def _list_probes(container: Container) -> list[Probe]:
    return [probe for kind in PROBES if (probe := probe_of(container, kind))]


def _make_probe(pod: Pod, container: Container, behavior: str) -> Probe:
    """Return a probe that makes the same check as an existing one, at the same interval. The first
    probe of a container opens a connection to its port.
    """
    if probes := _list_probes(container):
        checks = {name: getattr(probes[0], name) for name in CHECKS}
        return Probe(**checks, period_seconds=probes[0].period_seconds)
    scripted = usual_behavior(read_scenario(behavior), pod, container.name)
    ports = [scripted.port, *(port.container_port for port in container.ports)]
    return Probe(tcp_socket=TcpSocket(port=next(filter(None, ports), DEFAULT_PORT)))
