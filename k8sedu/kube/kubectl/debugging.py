"""`kubectl debug`: add a container with tools to a running Pod.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/debug/debug.go.
Left out: copies of Pods (`--copy-to`), nodes, profiles, and terminals; use `kubectl exec -c` to run
commands in the new container.
"""

from collections.abc import Iterator
from hashlib import sha256
from typing import Any

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.names import LETTERS
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.kubectl.call import Call, Note, OutputItem


def debug(call: Call) -> Iterator[OutputItem]:
    """Add an ephemeral container to a Pod."""
    if not call.words:
        raise CommandError("NAME is required for debug")
    if not call.text("image"):
        raise CommandError("you must specify --image, --copy-to or --set-image.")
    pod: Pod = call.server.get(Pod, call.words[0].removeprefix("pod/"), namespace=call.namespace)
    existing: list[Any] = [plain(container) for container in pod.spec.ephemeral_containers]
    name = call.text("container")
    target = call.text("target")
    if target and target not in {container.name for container in pod.spec.containers}:
        raise CommandError(f'couldn\'t find container "{target}" in pod "{pod.name}"')
    if target:
        hint = "it may be because the container runtime doesn't support this feature."
        yield Note(
            f'Targeting container "{target}". If you don\'t see processes from this container {hint}'
        )
    if not name:
        seed = f"{pod.metadata.uid}/{len(existing)}"
        name = f"debugger-{_generate_suffix(seed)}"
        yield Note(f"Defaulting debug container name to {name}.")
    debugger: dict[str, Any] = {"name": name, "image": call.text("image")}
    if target:
        debugger["targetContainerName"] = target
    if len(call.words) > 1:
        debugger["command"] = list(call.words[1:])
    patch = {"spec": {"ephemeralContainers": [*existing, debugger]}}
    call.patch(pod, patch, subresource="ephemeralcontainers")


def _generate_suffix(text: str) -> str:
    """Return five letters that look random, but are the same in every run."""
    return "".join(LETTERS[byte % len(LETTERS)] for byte in sha256(text.encode()).digest()[:5])
