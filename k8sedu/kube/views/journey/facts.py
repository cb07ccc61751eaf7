"""What observers have seen of one Pod, its owners and its Service.

A journey follows the Pod through stations, which are the components from kubectl to the client. An
obstacle stops it at one of them. The field to blame is a `Culprit`, and the lines of the user's
manifest that show this field are the evidence. A `History` lists the writes of one object.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Literal, NamedTuple, Protocol

from k8sedu.kube.api.errors import Culprit, Missing, Problem
from k8sedu.kube.api.manifest import Found
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.object_history import (
    SYSTEM,
    WORKLOADS,
    FailedChange,
    History,
    ObjectHistories,
    Subject,
)
from k8sedu.kube.kubelet.configuration import texts
from k8sedu.kube.kubelet.records import Trouble
from k8sedu.kube.proxy.service_states import ClusterState, Request, Snapshot
from k8sedu.kube.scheduler.explain.observed_attempt import ObservedAttempt
from k8sedu.kube.views.journey.manifests import Excerpt, Manifests
from k8sedu.language import Words, say, sentences
from k8sedu.trace import Trace

type Outcome = Literal["works", "fails", "likely fails", "unfinished"]
SHORT_NAME = 12
"""A name of up to this many characters is never shortened."""


class Obstacle(NamedTuple):
    """What stops a Pod at a station."""

    station: str
    mark: Words
    """A word or two for the station's box."""
    headline: Words
    cause: Words
    evidence: tuple[Excerpt, ...] = ()
    rests_on: tuple[str, ...] = ()
    """The keys of the assumptions without which this might not happen; see `assumptions.py`."""
    outcome: Outcome = "fails"
    refuser: str = ""
    """Where kubectl's write ends, if it fails: at the "API server" or at "etcd"."""
    is_final: bool = True
    """False if a longer run may get further."""
    is_idle: bool = False
    """Whether the workload itself asks for no Pod at present."""
    awaits_others: bool = False
    """Whether it may be only a consequence of another Pod's failure."""
    missing: Missing | None = None
    """The object or key that the Pod needs but that does not exist."""
    trouble: Trouble | None = None
    """The kubelet's own record of the problem."""


class Witness(Protocol):
    """Queries to the running cluster, for what its API objects do not record."""

    def find_attempt(self, pod: Pod) -> ObservedAttempt:
        """Return the scheduler's last attempt for a Pod that has no node."""

    def find_trouble(self, pod: Pod) -> Trouble | None:
        """Return what keeps a Pod from running on its node."""

    def read_log(self, pod: Pod, container: str) -> list[str]:
        """Return a container's latest log."""

    def list_failed_calls(self, pod: Pod) -> tuple[list[str], list[str]]:
        """Return the names that a Pod cannot resolve, and where its last connection has failed."""

    def list_assumed_commands(self, pod: Pod) -> Iterator[str]:
        """Yield the containers with a command that the run has not imitated, or only in part."""

    def list_ports(self, pod: Pod) -> tuple[int, ...]:
        """Return the ports on which a Pod listens, if all its programs are known."""

    def is_running(self, program: str) -> bool:
        """Return whether a program of the control plane runs, or for "etcd" has a leader."""

    def find_writer(self, kind: str, namespace: str) -> str:
        """Return the image of an unknown program that may write objects of a kind."""


class Rejection(NamedTuple):
    """An object that the cluster has not stored or changed."""

    key: tuple[str, str, str]
    """Its kind, namespace and name."""
    document: Found | None
    problem: Problem
    change: FailedChange | None = None
    """None if kubectl has not even sent it."""
    is_real: bool = True
    """Whether a real cluster would reject it, too. It may have more kinds than the model."""

    @property
    def title(self) -> str:
        """The kind and the name."""
        kind, _, name = self.key
        return f"{kind} {name}".strip()


@dataclass(frozen=True)
class Facts:
    """Everything observed about one journey. `subject` is None if the API server rejected it."""

    run: Trace
    manifests: Manifests
    histories: ObjectHistories
    witness: Witness
    subject: Subject | None
    attempts: Sequence[ObservedAttempt]
    snapshots: Sequence[Snapshot]
    requests: Sequence[Request]
    rejection: Rejection | None = None
    """The write at which the journey ends. The subject is then what has existed before it."""
    others: tuple[Words, ...] = ()
    """How the other workloads fare."""

    @property
    def is_detailed(self) -> bool:
        """Whether the run has detailed kubelets and images."""
        parameters = self.run.parameters
        return bool(parameters.get("detailed_nodes") or parameters.get("system_objects"))

    @property
    def state(self) -> ClusterState:
        """The cluster at the end of the run."""
        return self.snapshots[-1].state

    @cached_property
    def lineage(self) -> list[History]:
        """The object that the user has written, and those created for it, down to the Pod."""
        if self.subject is None:
            return []
        descendant = self.subject.pod or self.histories.find_last_child(self.subject.named)
        leaf, *owners = self.histories.list_lineage(descendant)
        # A static Pod is owned by its Node, which has not created it.
        return [*(owner for owner in reversed(owners) if owner.latest.kind != "Node"), leaf]

    @property
    def root(self) -> Any:
        """The object that the user has written, such as a Deployment, at the end of the run."""
        return self.lineage[0].latest

    @property
    def pod(self) -> Any:
        """The Pod at the end of the run, or None."""
        return self.subject.pod.latest if self.subject and self.subject.pod else None

    @property
    def service(self) -> Any:
        """The Service that is meant for the Pod, or None."""
        history = self.subject.service if self.subject else None
        return history.latest if history and not history[-1].is_gone else None

    @property
    def name(self) -> str:
        """The one name by which all sentences call the Pod, or else the subject."""
        if self.rejection:
            _, _, name = self.rejection.key
            return name or self.rejection.title
        if self.pod:
            return str(self.pod.name)
        return str(self.root.name)

    @cached_property
    def long_names(self) -> frozenset[str]:
        """The names that a sentence may shorten if it has too little room."""
        names = {self.name, *(history.latest.name for history in self.lineage)}
        if self.service:
            names.add(self.service.name)
        if self.snapshots:
            names.update(self.state.nodes)
        return frozenset(name for name in names if len(name) > SHORT_NAME)

    def say(self, en: str, zh: str, **values: Any) -> Words:
        """Fill in a sentence, with `{pod}` for the Pod."""
        return say(en, zh, pod=self.name, **values)

    def list_requests(self, *, since_us: int) -> list[Request]:
        """Return the built-in clients' requests to the Service."""
        key = self.service.key if self.service else None
        return [
            request
            for request in self.requests
            if request.service == key and request.time_us >= since_us
        ]

    @property
    def template(self) -> Pod:
        """The Pod that the workload asks for."""
        return read_template(self.root)

    def quote(
        self, note: Words, *culprits: Culprit, missing: Missing | None = None
    ) -> tuple[Excerpt, ...]:
        """Return the user's lines for some fields, and any with a name like the missing one."""
        excerpts = [self.manifests.find(self._trace_back(culprit), note) for culprit in culprits]
        if missing:
            excerpts.append(self.manifests.find_similar(missing, self.pod.namespace))
        return tuple(dict.fromkeys(filter(None, excerpts)))

    def _find_workload(self, api_object: Any) -> Any:
        """Return the followed workload, or for another running Pod the workload of that Pod."""
        is_other_pod = api_object.KIND == "Pod" and self.pod and api_object.key != self.pod.key
        if is_other_pod and (history := self.histories.by_kind["Pod"].get(api_object.key)):
            owners = (owner.latest for owner in self.histories.list_lineage(history))
            return [owner for owner in owners if owner.kind in WORKLOADS][-1]
        return self.root if self.lineage else api_object

    def _trace_back(self, culprit: Culprit) -> Culprit:
        """Return the field of the workload from which a controller has copied a field."""
        api_object: Any = culprit.object
        root = self._find_workload(api_object)
        paths = culprit.field, culprit.otherwise
        if api_object.KIND == "PersistentVolumeClaim" and root.kind == "StatefulSet":
            for index, claim in enumerate(root.spec.volume_claim_templates):
                # A StatefulSet names its claims TEMPLATE-SET-ORDINAL, such as "data-db-0".
                if api_object.name.rpartition("-")[0] == f"{claim.name}-{root.name}":
                    return Culprit(
                        root, *(f"spec.volumeClaimTemplates[{index}].{path}" for path in paths)
                    )
        if api_object.KIND != "Pod" or root.kind not in WORKLOADS - {"Pod"}:
            return culprit
        # A StatefulSet puts the volumes of its claims first, so a volume's index in the Pod may
        # differ from that in the template. An index past the end matches no line of the template.
        names = [volume.name for volume in read_template(root).spec.volumes]
        field = culprit.field
        for index, volume in enumerate(api_object.spec.volumes):
            if culprit.field.startswith(f"spec.volumes[{index}]"):
                template_index = names.index(volume.name) if volume.name in names else len(names)
                field = field.replace(f"[{index}]", f"[{template_index}]", 1)
        prefix = "spec.jobTemplate.spec.template" if root.kind == "CronJob" else "spec.template"
        return Culprit(root, f"{prefix}.{field}", f"{prefix}.{culprit.otherwise}")

    def hide_secrets(self, output: str) -> str:
        """Return a container's output without the values of Secrets."""
        secrets = (
            texts("Secret", secret.document()) for secret in self.histories.list_objects("Secret")
        )
        values = {value.strip() for data in secrets for value in data.values()} - {""}
        # Longest first, because one value may contain another.
        for value in sorted(values, key=lambda value: (-len(value), value)):
            output = output.replace(value, "•••")
        return output

    def doubt(self, obstacle: Obstacle, unknown: str | Words) -> Obstacle:
        """Mark an obstacle as uncertain, because it depends on something that is not simulated."""
        headline = self.say(
            "The simulation cannot tell whether {pod} works", "模拟无法判断 {pod} 能否正常工作"
        )
        dependency = say("That depends on {x}.", "这取决于 {x}。", x=unknown)
        return obstacle._replace(
            mark=Words("unclear", "不确定"),
            headline=headline,
            cause=sentences(dependency, obstacle.cause),
            evidence=tuple(
                excerpt._replace(note=Words("check this", "请检查"))
                for excerpt in obstacle.evidence
            ),
            outcome="unfinished",
        )

    def ask_for(self, obstacle: Obstacle, kind: str) -> Obstacle:
        """Suggest adding the user's own Node or StorageClass, which may remove the obstacle."""
        if kind == "Node" and self.manifests.has_nodes:
            return obstacle
        headline = say("{x} in the simulated cluster", "在模拟集群中，{x}", x=obstacle.headline)
        forms = (
            "If your cluster has such a {x}, add it to your files.",
            "如果你的集群有这样的 {x}，请把它加入文件。",
        )
        return obstacle._replace(
            headline=headline, cause=sentences(obstacle.cause, say(*forms, x=kind))
        )

    def doubt_absence(self, obstacle: Obstacle, kind: str, names: Collection[str]) -> Obstacle:
        """Mark an obstacle about a missing object as uncertain if some program may create it."""
        namespace = self.root.namespace
        unknown = self.manifests.find_custom(names) or self.witness.find_writer(kind, namespace)
        # A real cluster has system objects that the simulation lacks.
        if namespace == SYSTEM or "kube-root-ca.crt" in names:
            unknown = unknown or SYSTEM
        return self.doubt(obstacle, unknown) if unknown else obstacle


def read_template(workload: Any) -> Pod:
    """Return the Pod that a workload asks for."""
    if isinstance(workload, Pod):
        return workload
    spec = workload.document()["spec"]
    # A CronJob has its Pod template one level deeper, inside its Job template.
    pod = Pod.of(spec.get("jobTemplate", {}).get("spec", spec).get("template", {}))
    return pod.evolve(metadata=pod.metadata.evolve(namespace=workload.namespace))


def write_labels(labels: Any) -> str:
    """Return labels as a selector writes them, without those that controllers add.

    >>> write_labels({"app": "web", "pod-template-hash": "7d69448768"})
    'app=web'
    """
    generated_suffixes = ("-hash", "-uid", "/pod-name", "/pod-index", "job-name", "-generation")
    return ", ".join(
        f"{key}={value}" for key, value in labels.items() if not key.endswith(generated_suffixes)
    )
