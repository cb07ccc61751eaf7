"""Which commands of probes the simulation runs, and what it assumes about the others."""

import re
from collections.abc import Iterator, Sequence

from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.images.installed import CLIENTS
from k8sedu.kube.kubelet.registry import knows_files, knows_image

NOT_EVALUATED = "cannot evaluate the {} probe, and assumes that it succeeds"
KNOWN_PATHS = re.compile(r"^/bin/(?=(sh|bash|cat)$)|/usr/share/nginx/html")
"""Matches the paths in an image's own folders that a served cluster models."""


def can_run(container: Container, words: Sequence[str], *, is_served: bool) -> bool:
    """Return whether a probe's command is run in a container that has no script of its own.

    >>> can_run(Container(image="nginx"), ["/bin/sh", "-c", "cat /tmp/ready"], is_served=True)
    True
    """
    if is_served and knows_image(container.image):
        words = [KNOWN_PATHS.sub("", word) for word in words]
    return knows_files(container, words)


def probe_guesses(container: Container, *, has_script: bool) -> Iterator[str]:
    """Yield the guesses about a known image's probes that follow from the manifest."""
    from k8sedu.kube.images.shell.notices import is_absent

    if not knows_image(container.image):
        return
    probes = {
        "startup": container.startup_probe,
        "readiness": container.readiness_probe,
        "liveness": container.liveness_probe,
    }
    for kind, probe in probes.items():
        if probe is None or probe.exec is None:
            continue
        if not has_script and not can_run(container, probe.exec.command, is_served=True):
            yield NOT_EVALUATED.format(kind)
            continue
        words = " ".join(probe.exec.command).split()
        for name in CLIENTS:
            if name in words and is_absent(container, name):
                yield f'runs "{name}" in a probe, but the real image "{container.image}" lacks it'
