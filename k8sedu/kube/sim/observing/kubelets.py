"""Observe the kubelets: what keeps each Pod from running, and how much of that is a guess.

A `Trouble` is such an obstacle, and its `Culprit` is the field of the manifest to blame. Its
`Basis` says how certain it is: it follows from the "manifest" alone, from the "imitation" of a
known image, or from a "guess". A *refusal* is a warning with which the kubelet declines to start a
container.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import pairwise

from k8sedu.kube.api.culprits import list_containers
from k8sedu.kube.api.errors import Culprit, Missing
from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.pod_resources import is_sidecar
from k8sedu.kube.api.times import as_date_form
from k8sedu.kube.apiserver.object_history import Version
from k8sedu.kube.images.known_images.failed_starts import find_mistake, find_program_field
from k8sedu.kube.images.programs import PROGRAMS
from k8sedu.kube.kubelet.behavior import ProbeKind
from k8sedu.kube.kubelet.non_root import is_official
from k8sedu.kube.kubelet.observed import ContainerRecord
from k8sedu.kube.kubelet.probing import misses_pod, port_of, probe_of
from k8sedu.kube.kubelet.records import Basis, ContainerEvent, Trouble
from k8sedu.kube.kubelet.registry import SYSTEMS, knows_files, knows_image, short_name
from k8sedu.kube.kubelet.server import view_inside_container
from k8sedu.kube.kubelet.worker import PodWorker
from k8sedu.kube.sim.cluster import Cluster
from k8sedu.kube.sim.container_behavior import forecast_start
from k8sedu.kube.sim.observer import Observer

RECOVERED_MS = 10_000
"""A container that has outlived its previous run by this much has recovered."""


@dataclass
class _Notes:
    """What has been observed of one Pod. The keys are containers, or "" for the whole Pod."""

    refusals: dict[str, ContainerEvent] = field(default_factory=dict)
    probes: dict[tuple[str, str], ContainerEvent] = field(default_factory=dict)
    """The second part of a key is the probe's field, such as `livenessProbe`."""
    started: set[str] = field(default_factory=set)
    killed: set[str] = field(default_factory=set)
    lookups: dict[str, bool] = field(default_factory=dict)
    """Host name → whether it was resolved the last time."""
    connections: dict[str, bool] = field(default_factory=dict)
    """HOST:PORT → whether the last connection was accepted."""


class KubeletObserver(Observer):
    """Keeps the warnings that name a field, and finds those that still apply."""

    def attach(self, cluster: Cluster) -> None:
        """Keep the cluster."""
        self.cluster = cluster
        self._notes: dict[str, _Notes] = {}
        self._last_troubles: dict[str, Trouble | None] = {}

    def on_pod_event(self, uid: str, event: ContainerEvent) -> None:
        """Keep a warning until its container starts."""
        notes = self._notes.setdefault(uid, _Notes())
        if event.container:
            # The kubelet has reached a container, so nothing blocks the whole Pod any longer.
            notes.refusals.pop("", None)
        if event.reason == "Unhealthy":
            notes.probes[event.container, event.field.partition(".")[0]] = event
        elif event.field:
            notes.refusals[event.container] = event
        elif event.reason == "Started":
            notes.refusals.pop(event.container, None)
            if event.container not in notes.started:  # the init container before it has succeeded
                notes.lookups.clear()
                notes.connections.clear()
            notes.started.add(event.container)
        elif event.reason == "Killing":
            notes.killed.add(event.container)

    def on_lookup(self, pod: Pod, name: str, *, is_resolved: bool) -> None:
        """Keep the result."""
        self._notes.setdefault(pod.metadata.uid, _Notes()).lookups[name] = is_resolved

    def on_connection(self, pod: Pod, target: str, *, is_open: bool) -> None:
        """Keep the result."""
        self._notes.setdefault(pod.metadata.uid, _Notes()).connections[target] = is_open

    def on_write(self, version: Version) -> None:
        """Keep the trouble of a deleted Pod, because a Job that gives up deletes its Pods."""
        pod = version.object
        if pod.kind == "Pod" and version.verb == "delete":
            self._last_troubles[pod.metadata.uid] = self.find_trouble(pod)

    def _find_worker(self, pod: Pod) -> PodWorker | None:
        kubelet = self.cluster.kubelets.on.get(pod.spec.node_name)
        return kubelet.workers.workers.get(pod.metadata.uid) if kubelet else None

    def find_trouble(self, pod: Pod) -> Trouble | None:
        """Return the most certain trouble of a Pod's containers."""
        uid = pod.metadata.uid
        worker = self._find_worker(pod)
        if worker is None or uid in self._last_troubles:
            return self._last_troubles.get(uid)
        notes = self._notes.get(uid, _Notes())
        if event := notes.refusals.get(""):
            culprit = Culprit(pod, event.field)
            return Trouble("refusal", "manifest", culprit, event.message, missing=event.missing)
        troubles = (
            trouble
            for path, container in list_containers(pod)
            for trouble in _Inspection(self.cluster, worker, notes, path, container).list_troubles()
        )
        # A probe may fail only because another container of the Pod does not run.
        return min(
            troubles,
            key=lambda trouble: (trouble.basis == "guess", trouble.kind == "probe"),
            default=None,
        )

    def read_log(self, pod: Pod, container: str) -> list[str]:
        """Return a container's latest log. This advances its script, so the run must be over."""
        worker = self._find_worker(pod)
        if worker is None:
            return []
        records = (record for record in worker.runtime.seen.containers if record.name == container)
        logs = (worker.runtime.logs(record.id, now_ms=self.cluster.now_ms) for record in records)
        return next(filter(None, logs), [])

    def list_failed_calls(self, pod: Pod) -> tuple[list[str], list[str]]:
        """Return the names that a Pod cannot resolve, and where its last connection has failed."""
        notes = self._notes.get(pod.metadata.uid, _Notes())
        closed_targets = [target for target, is_open in notes.connections.items() if not is_open]
        return list(_list_unknown_hosts(self.cluster, pod, notes)), closed_targets

    def list_assumed_commands(self, pod: Pod) -> Iterator[str]:
        """Yield the containers with a command that the run has not imitated, or only in part."""
        worker = self._find_worker(pod)
        for _, container in list_containers(pod):
            if worker is None or not (container.command or container.args):
                continue
            record = worker.runtime.seen.find(container.name)
            commands = worker.runtime.commands
            script = commands.scripts.get(record.id) if record else None
            if script:
                is_assumed = script.unknown.is_unsure
            else:
                # This loads the shell, which most runs do not need.
                from k8sedu.kube.images.image_servers.servers import server_in

                is_assumed = (
                    server_in(container) is None and short_name(container.image) not in PROGRAMS
                )
            if is_assumed:
                yield container.name

    def list_ports(self, pod: Pod) -> tuple[int, ...]:
        """Return the ports on which a Pod listens, if all its programs are known."""
        worker = self._find_worker(pod)
        return _list_ports(worker) if worker else ()


def _list_unknown_hosts(cluster: Cluster, pod: Pod, notes: _Notes) -> Iterator[str]:
    """Yield the host names whose last lookup failed, and that match no Service."""
    for host, is_resolved in notes.lookups.items():
        if is_resolved:
            continue
        service_informer, _ = cluster.proxies.informers
        services = {service.key for service in service_informer.cache}
        services |= {"default/kubernetes", "kube-system/kube-dns"}
        # Any two adjacent parts may be a Service and its namespace, as in `db-0.db.shop.svc`.
        labels = [*host.rstrip(".").split("."), pod.namespace]
        keys = {f"{namespace}/{name}" for name, namespace in pairwise(labels)}
        if all(labels) and not keys & services:
            yield host


def _list_ports(worker: PodWorker) -> tuple[int, ...]:
    """Return the ports on which a Pod listens; empty if they are not all known."""
    if not worker.runtime.has_network:
        return ()
    from k8sedu.kube.images.image_servers.servers import server_of  # it loads the shell

    ports: list[int] = []
    for record in worker.runtime.seen.running:
        view = view_inside_container(worker, record.name)
        runs_default_command = is_official(record.image) and not view.site.container.command
        if runs_default_command and (running := server_of(view)):
            server, argv = running
            ports += server.ports(view, argv)
        elif worker.runtime.commands.may_listen(record.id):
            return ()
    return tuple(dict.fromkeys(ports))


def is_imitated(image: str) -> bool:
    """Return whether we know an image's program and files. Anybody can call an image nginx."""
    return short_name(image) in {*SYSTEMS, *PROGRAMS} or (knows_image(image) and is_official(image))


@dataclass
class _Inspection:
    """One container at the present moment."""

    cluster: Cluster
    worker: PodWorker
    notes: _Notes
    path: str
    container: Container

    def list_troubles(self) -> Iterator[Trouble]:
        name = self.container.name
        records = [record for record in self.worker.runtime.seen.containers if record.name == name]
        if event := self.notes.refusals.get(name):
            yield self._explain_refusal(event)
        elif records:
            yield from self._inspect_runs(records)
        if not self.cluster.settings.has_detailed_nodes:
            yield from self._forecast_troubles()

    def _blame_field(self, path: str) -> Culprit:
        """Point to a field of the container, with a fallback in case the manifest omits it."""
        parent, dot, _ = path.partition(".")
        fallback_path = f"{self.path}.{parent if dot else 'image'}"
        if parent == "securityContext":  # a container inherits the Pod's
            fallback_path = f"spec.{path}"
        return Culprit(self.worker.pod, f"{self.path}.{path}", fallback_path)

    def _explain_refusal(self, event: ContainerEvent) -> Trouble:
        basis: Basis = "imitation"
        if event.missing or event.reason in {"InspectFailed", "ErrImageNeverPull"}:
            basis = "manifest"
        elif event.reason == "FailedPostStartHook":
            basis = self._find_basis(is_known=is_imitated(self.container.image))
        culprit = self._blame_field(event.field)
        return Trouble(
            kind="refusal",
            basis=basis,
            culprit=culprit,
            message=event.message,
            container=event.container,
            missing=event.missing,
        )

    def _inspect_runs(self, records: list[ContainerRecord]) -> Iterator[Trouble]:
        """Yield the trouble of a container that has started. Its latest run comes first."""
        pod = self.worker.pod
        latest = records[0]
        is_init_container = self.container in pod.spec.init_containers and not is_sidecar(
            self.container
        )
        may_end = is_init_container or pod.spec.restart_policy != "Always"
        exited_run = next((record for record in records if record.state == "exited"), None)
        if exited_run and latest.state == "running" and self._has_recovered(latest, exited_run):
            exited_run = None
        if exited_run and (fatal := self._find_fatal_probe()):
            yield fatal
        elif exited_run and (exited_run.exit_code or not may_end):
            yield self._explain_exit(exited_run)
        elif latest.state == "running" and is_init_container:
            culprit = self._blame_field(find_program_field(self.container))
            yield self._add_lookup(Trouble("wait", "guess", culprit, container=latest.name))
        elif latest.state == "running":
            yield from self._list_failing_probes(latest)

    def _has_recovered(self, latest: ContainerRecord, exited_run: ContainerRecord) -> bool:
        lasted_ms = exited_run.finished_ms - exited_run.started_ms
        has_outlived = self.cluster.now_ms - latest.started_ms > lasted_ms + RECOVERED_MS
        # After a reboot of the node, the runtime does not know how a container has ended.
        return has_outlived or exited_run.reason == "Unknown"

    def _find_fatal_probe(self) -> Trouble | None:
        if self.container.name not in self.notes.killed:
            return None
        return self._explain_probe("liveness") or self._explain_probe("startup")

    def _list_failing_probes(self, record: ContainerRecord) -> Iterator[Trouble]:
        behavior = self.worker.runtime.behavior(record.name)
        for (name, kind), prober in self.worker.syncer.probers.probers.items():
            # If the probe's result is still going to change, it is too early to blame it.
            is_early = behavior.changes_after_ms(kind, self.cluster.now_ms - record.started_ms)
            is_failing = name == record.name and prober.is_failing and not is_early
            if is_failing and (trouble := self._explain_probe(kind)):
                yield trouble

    def _explain_probe(self, kind: ProbeKind) -> Trouble | None:
        container = self.container
        event = self.notes.probes.get((container.name, f"{kind}Probe"))
        if event is None:
            return None
        probe = probe_of(container, kind)
        is_known = is_imitated(container.image)
        overload = event.finding if event.finding and event.finding.reason == "queued" else None
        if probe is None or overload:  # the script has added the probe, or the load
            basis: Basis = "imitation"
        elif probe.exec:
            # Files that are known even for a container without an image do not depend on one.
            is_image_independent = knows_files(Container(), probe.exec.command)
            basis = self._find_basis(is_known=is_known or is_image_independent)
        elif misses_pod(self.worker.pod, probe) or not port_of(container, probe):
            basis = "manifest"
        elif ports := _list_ports(self.worker):
            is_closed = port_of(container, probe) not in ports
            basis = "imitation" if is_closed else self._find_basis(is_known=True)
        elif self.cluster.settings.has_detailed_nodes:
            pod = self.worker.pod
            basis = self._find_basis(is_known=all(map(self._is_understood, pod.spec.containers)))
        else:  # only detailed nodes read a server's configuration
            basis = self._find_basis(is_known=is_known and not container.volume_mounts)
        return Trouble(
            kind="probe",
            basis=basis,
            culprit=self._blame_field(event.field),
            message=event.message,
            container=container.name,
            overload=overload,
        )

    def _explain_exit(self, exited_run: ContainerRecord) -> Trouble:
        container = self.container
        commands = self.worker.runtime.commands
        script = commands.scripts.get(exited_run.id)
        path = find_program_field(container)
        basis: Basis = "imitation"
        if exited_run.reason == "OOMKilled":
            path = "resources.limits.memory"
        elif mistake := find_mistake(self.worker.pod, container):
            path = mistake.field
        elif exited_run.exit_code or not self._is_understood(container):
            argv = (*container.command, *container.args)
            # Without a failing command, a script ends in the same way in every image.
            is_successful_script = (
                script is not None and not exited_run.exit_code and bool(container.command)
            )
            is_image_independent = bool(argv) and knows_files(Container(), argv)
            is_known = is_imitated(container.image) or is_successful_script or is_image_independent
            is_unsure = commands.guesses.lacks_files() or (script and script.unknown.is_unsure)
            basis = self._find_basis(is_known=is_known and not is_unsure)
        result = f"{exited_run.exit_code} ({exited_run.reason})"
        trouble = Trouble(
            kind="exit" if exited_run.exit_code else "completion",
            basis=basis,
            culprit=self._blame_field(path),
            message=result,
            container=container.name,
        )
        return self._add_lookup(trouble) if script and exited_run.exit_code else trouble

    def _find_basis(self, *, is_known: bool) -> Basis:
        """Return whether a failure is imitated or only guessed. Even a known program may fail just
        because the simulation lacks another program's files or responses.
        """
        behaviors = self.cluster.scenario.behaviors
        if self.container.name in behaviors or self.container.image in behaviors:
            return "imitation"
        pod = self.worker.pod
        unknown_containers = (
            other for _, other in list_containers(pod) if not self._is_understood(other)
        )
        shared_volumes = {
            mount.name for other in unknown_containers for mount in other.volume_mounts
        }
        # In a real cluster, these volumes may hold files that the simulation does not know.
        opaque_volumes = {
            volume.name
            for volume in pod.spec.volumes
            if volume.host_path
            or volume.persistent_volume_claim
            or (volume.empty_dir is not None and volume.name in shared_volumes)
        }
        lacks_files = any(mount.name in opaque_volumes for mount in self.container.volume_mounts)
        # A Pod that has looked up a host may depend on that host's responses.
        return "imitation" if is_known and not lacks_files and not self.notes.lookups else "guess"

    def _is_understood(self, container: Container) -> bool:
        """Return whether the simulation imitates both a container's image and its whole script."""
        record = self.worker.runtime.seen.find(container.name)
        script = self.worker.runtime.commands.scripts.get(record.id) if record else None
        return is_imitated(container.image) and not (script and script.unknown.is_unsure)

    def _add_lookup(self, trouble: Trouble) -> Trouble:
        """Add a host name that no Service has. It stays unknown, whatever the images do."""
        for host in _list_unknown_hosts(self.cluster, self.worker.pod, self.notes):
            return trouble._replace(basis="imitation", missing=Missing("Service", host))
        return trouble

    def _forecast_troubles(self) -> Iterator[Trouble]:
        """Yield the failures that a simulation with detailed nodes would show."""
        pod = self.worker.pod
        container = self.container
        scenario = self.cluster.scenario
        source, behavior = forecast_start(pod, container, scenario, self.cluster.settings)
        # A negative count means that every pull fails.
        if source.failures < 0:
            yield Trouble(
                kind="forecast",
                basis="imitation",
                culprit=self._blame_field("image"),
                message=source.message,
                container=container.name,
            )
        elif behavior.run(0).exit_code and behavior.prints:
            mistake = find_mistake(pod, container)
            culprit = self._blame_field(mistake.field if mistake else find_program_field(container))
            log = tuple(as_date_form(line, 0) for _, line in behavior.prints)
            yield Trouble("forecast", "imitation", culprit, container=container.name, log=log)
