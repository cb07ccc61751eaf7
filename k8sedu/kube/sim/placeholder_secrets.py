"""Placeholders for the Secrets that unknown programs would create.

Many applications generate a certificate or a password in a Job, an init container or a controller,
and store it in a Secret. Here such a program does nothing, so the Pods that need the Secret would
wait forever. The cluster therefore stores a placeholder, and says so in an event. It does this only
if the program may create Secrets and names this one, in a setting or in its role. So a misspelled
or forgotten Secret is still missing.

Left out: Secrets that no Pod needs.
"""

from base64 import b64encode
from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api.objects.cluster import Secret
from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.apiserver.rbac import Access, Attributes, rule_allows, user_of_pod
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.kubelet.program_settings import settings_of
from k8sedu.kube.kubelet.registry import knows_image

ANNOTATION = "k8sedu/placeholder"
"""Marks a placeholder; the value explains it."""
VALUE = b64encode(b"placeholder").decode()
GUESS = (
    'this simulation does not run the program of container "{container}" in Pod "{pod}", and assumes'
    ' that it creates the Secret "{secret}"; that Secret is only a placeholder'
)


class PlaceholderSecrets:
    """Creates the missing Secrets that unknown programs are assumed to have created."""

    def __init__(self, server: ApiServer, events: EventRecorder, *, catalog: Catalog) -> None:
        self.server = server
        self.events = events
        self.access = Access(server, catalog)
        self.pods = Informer(server, Pod)
        self.loop = Loop(self.sync, self.pods)
        self.pods.handlers.append(self._on_pod_change)
        self._programs: dict[str, list[tuple[Pod, Container]]] = {}
        """Namespace → the programs that have done their work since its last sync."""
        self._assumed: dict[str, dict[str, str]] = {}
        """Namespace → Secret that no Pod has needed yet → the guess. A hook may be deleted long
        before the first such Pod exists.
        """
        self._reported: dict[str, set[str]] = {}
        """The key of a Pod → the placeholders about which it has an event."""

    def _on_pod_change(self, change: Change[Pod]) -> None:
        pod = change.new
        if pod is None:
            self._reported.pop(change.object.key, None)
            return
        old_programs = _working_programs(change.old or pod)
        programs = [
            (pod, container)
            for container in _working_programs(pod)
            if container not in old_programs
        ]
        if programs:
            self._programs.setdefault(pod.namespace, []).extend(programs)
        if programs or (change.old is None and any(_needed_keys(pod))):
            self.loop.queue.add(pod.namespace)

    def sync(self, namespace: str, now_ms: int) -> Iterator[str]:
        """Store the placeholders that the waiting Pods of a namespace need."""
        for pod, container in self._programs.get(namespace, ()):
            for name in self._list_created_secrets(pod, container):
                if self.server.storage.get(Secret, namespace, name) is None:
                    guess = GUESS.format(container=container.name, pod=pod.name, secret=name)
                    self._assumed.setdefault(namespace, {}).setdefault(name, guess)
        self._programs.pop(namespace, None)
        if namespace not in self._assumed:
            return
        for pod in list(self.pods.cache):
            if pod.namespace == namespace and pod.status.phase == "Pending":
                for name, keys in _needed_keys(pod):
                    yield from self._provide_placeholder(pod, name, keys, now_ms)

    def _list_created_secrets(self, pod: Pod, container: Container) -> list[str]:
        """Return the Secrets that a program names, if it may create Secrets."""
        rules = list(self.access.rules(user_of_pod(pod), pod.namespace))
        if not any(rule_allows(rule, Attributes("create", "", "secrets")) for rule in rules):
            return []
        names = [value for name, value in settings_of(container) if "secret" in name.lower()]
        for rule in rules:
            if "secrets" in (rule.get("resources") or ()):
                names += rule.get("resourceNames") or ()
        return names

    def _provide_placeholder(
        self, pod: Pod, name: str, keys: list[str], now_ms: int
    ) -> Iterator[str]:
        """Create a placeholder for a Pod, or add the keys that this Pod needs."""
        guesses = self._assumed[pod.namespace]
        data = dict.fromkeys(keys, VALUE)
        secret = self.server.storage.get(Secret, pod.namespace, name)
        if secret is None and name in guesses:
            metadata = {"name": name, "annotations": {ANNOTATION: guesses[name]}}
            placeholder = Secret.of({"metadata": metadata, "data": data})
            secret = self.server.create(placeholder, namespace=pod.namespace, now_ms=now_ms)
            yield f"create {secret.key}"
        # We assume that a program creates its Secret once each time it runs. Forget the guess now,
        # so that a deleted Secret stays missing until the program runs again.
        guesses.pop(name, None)
        if secret is None or ANNOTATION not in secret.metadata.annotations:
            return
        if data.keys() - secret.data.keys():
            self.server.update(secret.evolve(data={**data, **secret.data}))
            yield f"update {secret.key}"
        reported_names = self._reported.setdefault(pod.key, set())
        if name not in reported_names:
            reported_names.add(name)
            guess = secret.metadata.annotations[ANNOTATION]
            self.events.write(pod, "Simplified", guess, now_ms=now_ms)


def _working_programs(pod: Pod) -> list[Container]:
    """Return the containers with unknown images that have succeeded, or that run permanently."""
    statuses = (*pod.status.init_container_statuses, *pod.status.container_statuses)
    ends = {status.name: status.state.terminated for status in statuses}
    names = {name for name, end in ends.items() if end is not None and end.exit_code == 0}
    # Only a Pod with its own account counts, so the roles of other Pods need no costly check.
    has_account = pod.spec.service_account_name not in {"", "default"}
    if has_account and pod.spec.restart_policy == "Always":
        running = (
            status for status in pod.status.container_statuses if status.state.running is not None
        )
        names |= {status.name for status in running}
    return [
        container
        for container in (*pod.spec.init_containers, *pod.spec.containers)
        if container.name in names and not knows_image(container.image)
    ]


def _needed_keys(pod: Pod) -> Iterator[tuple[str, list[str]]]:
    """Yield each Secret without which a Pod cannot start, and the keys that the Pod names.

    >>> list(_needed_keys(Pod.of({"spec": {"volumes": [{"secret": {"secretName": "tls"}}]}})))
    [('tls', [])]
    """
    for reference in _list_secret_references(pod):
        if reference and not reference.get("optional"):
            items = (reference, *(reference.get("items") or ()))
            keys = [item["key"] for item in items if "key" in item]
            yield reference.get("secretName") or reference.get("name", ""), keys


def _list_secret_references(pod: Pod) -> Iterator[Mapping[str, Any] | None]:
    """Yield the field for a Secret in each volume and each source of variables."""
    for volume in pod.spec.volumes:
        document = volume.document()
        projected = document.get("projected") or {}
        for source in projected.get("sources") or [document]:
            yield source.get("secret")
    for container in (*pod.spec.init_containers, *pod.spec.containers):
        yield from (source.get("secretRef") for source in container.env_from)
        for variable in container.env:
            value_source = variable.value_from or {}
            yield value_source.get("secretKeyRef")
