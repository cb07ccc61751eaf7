"""The rule for images that a served cluster does not know.

Such a container runs until it is stopped, whatever its restart policy. Only a task ends by itself:
an init container, the Pod of a Job or of a Helm hook, or a script or an interactive client that
declares no port in a Pod that may finish. `kubelet.port_server` has the rule for ports, and
`kubelet.shell.unknown_files` the one for files.
"""

import re

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.pod_resources import is_sidecar
from k8sedu.kube.images.known_images.entrypoints import command_line
from k8sedu.kube.images.known_images.tags import NEWEST
from k8sedu.kube.images.programs import PROGRAMS
from k8sedu.kube.kubelet.behavior import Behavior
from k8sedu.kube.kubelet.registry import (
    LANGUAGES,
    SYSTEMS,
    is_placeholder,
    is_rebuilt,
    is_server,
    knows_image,
    short_name,
)

HOOK = "helm.sh/hook"
ENDLESS = re.compile(
    r"\b(httpd|crond)\b[^;&|\n]* -v*f[^&]*$|^(watch |nc -l|top( -b)?$|ping [^-]\S*$)"
)
"""Matches the commands of BusyBox that never end by themselves: `httpd -f` or `crond -f` in the
foreground, `watch …`, `nc -l …`, `top`, and `ping HOST` without options.
"""
PLAIN = {*SYSTEMS, *PROGRAMS, "coredns", "kube-proxy", "metrics-server", "pause"}
"""Images without a simulated server about which there is nothing to guess."""
TOOLBOXES = {"curlimages/curl", "nicolaka/netshoot"}
"""Images for testing connections, whose tag `latest` is known to exist."""


def is_task(pod: Pod, container: Container, behavior: Behavior | None) -> bool:
    """Return whether a container's program is assumed to end by itself.

    >>> bare = Pod.of({"spec": {"restartPolicy": "Never"}})
    >>> is_task(bare, Container(image="shop/api:1"), None)
    False
    """
    if container in pod.spec.init_containers:
        has_own_job = bool(container.args) and not knows_image(container.image)
        return not is_sidecar(container) and (has_own_job or not is_server(container))
    if pod.spec.restart_policy in {"", "Always"}:
        return False
    if behavior is not None and ENDLESS.search(" ".join(behavior.command)):
        return False
    if _is_client(container):
        return True
    if is_server(container):
        return False
    owner = pod.controller
    is_job = owner is not None and owner.kind == "Job"
    is_script = behavior is not None and bool(behavior.command) and not container.ports
    return is_job or is_script or HOOK in pod.metadata.annotations


def _is_client(container: Container) -> bool:
    """Return whether a container runs a program for a waiting user, as in `kubectl run -i -- psql`.
    A flag as the first word is meant for the image's own program.
    """
    from k8sedu.kube.images.image_servers.servers import server_in

    command = command_line(container) or container.args
    if container.ports or not command or command[0].startswith("-"):
        return False
    is_attached = bool(container.document().get("stdin"))
    return is_attached and server_in(Container(image=container.image, command=command)) is None


def first_guess(container: Container, behavior: Behavior) -> str:
    """Return what is assumed about a container when it starts, or an empty string.

    >>> first_guess(Container(image="shop/api:1"), Behavior(command=("sleep", "9")))
    'assumes that the image "shop/api:1" exists; a wrong name or tag goes unnoticed'
    >>> first_guess(Container(image="nginx"), Behavior())
    ''
    """
    image = container.image
    guess = _program_guess(container, behavior)
    # Unless the simulation can check the image's name and tag, the notice admits that.
    is_checked = "/" not in image and short_name(image) in NEWEST
    is_checked = is_checked or image.removesuffix(":latest") in TOOLBOXES
    is_stock = knows_image(image) or short_name(image) in PLAIN
    if is_checked or is_stock or is_placeholder(image):
        return guess
    assumption = guess or f'assumes that the image "{image}" exists'
    return f"{assumption}; a wrong name or tag goes unnoticed"


def _program_guess(container: Container, behavior: Behavior) -> str:
    """Return what is assumed about a container's program. Scripts report their own guesses."""
    from k8sedu.kube.images.image_servers.servers import server_in

    is_modeled = bool(behavior.memory_bytes or behavior.cpu_milli)  # `stress`
    is_plain_image = short_name(container.image) in PLAIN - LANGUAGES
    is_plain = is_plain_image and (is_modeled or not container.command)
    if behavior.command or is_plain:
        return ""
    subject = f'the image "{container.image}"'
    command = container.command or (container.args if knows_image(container.image) else ())
    if command:
        subject = f'"{command[0]}" in {subject}'
    ends_ms = behavior.runs[0].ends_after_ms
    if ends_ms is not None:
        return f"does not know {subject}, and assumes that it succeeds after {ends_ms / 1000:g} s"
    probes = (container.startup_probe, container.readiness_probe, container.liveness_probe)
    is_probed = any(probe is not None for probe in probes)
    is_made_up = is_placeholder(container.image) and not container.command
    # A rebuilt server has its own start script, which may exit without certain variables.
    is_known = server_in(container) is not None and not is_rebuilt(container.image)
    if is_known or (is_made_up and not is_probed):
        return ""
    probe_clause = " and passes the probes that reach it" if is_probed else ""
    return f"does not know {subject}, and assumes that it runs until it is stopped{probe_clause}"
