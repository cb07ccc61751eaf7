"""The releases of etcd and Kubernetes that the models follow, unless a call names another one.

>>> get_defaults().etcd
'3.6.6'
>>> with use_defaults("0.7.0"):
...     get_defaults().etcd
'3.5.1'

An assignment or an exam must keep its answers when k8sedu is upgraded, so it runs with the defaults
that it shipped with. A model reads the defaults once, when it is created, and a run stores what it
has read. A later change of the defaults therefore affects neither a run nor its forks.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.host.running_notebook import is_assignment_running, read_defaults_variable

KUBERNETES = "1.35"
"""The default release of all Kubernetes components."""
KUBERNETES_MINOR = int(KUBERNETES.partition(".")[2])
KUBERNETES_BUILD = f"v{KUBERNETES}.6"
"""The patch release that the API server and the kubelets report."""
ETCD = "3.6.6"
"""The default release of etcd."""


class DefaultsError(K8sEduError, ValueError):
    """The text is not a version of k8sedu."""


class Defaults(NamedTuple):
    """The defaults of one or more versions of k8sedu."""

    since: str
    """The first version of k8sedu that had these defaults."""
    etcd: str
    kube_proxy: str
    is_corrected: bool
    """Whether the models include the corrections of 0.8.0, which `CHANGELOG.md` lists."""


ORIGINAL = Defaults(since="0.1.0", etcd="3.5.1", kube_proxy="1.30", is_corrected=False)
CURRENT = Defaults(since="0.8.0", etcd=ETCD, kube_proxy=KUBERNETES, is_corrected=True)

_chosen: Defaults | None = None


def get_defaults() -> Defaults:
    """Return the defaults that a new model gets."""
    if _chosen is not None:
        return _chosen
    if version := read_defaults_variable():
        return find_defaults(version)
    # Notebooks that students got before 0.8.0 do not choose their defaults, and cannot be updated.
    return ORIGINAL if is_assignment_running() else CURRENT


def are_defaults_chosen() -> bool:
    """Return whether the program has called `set_defaults`, or is inside `use_defaults`."""
    return _chosen is not None


def set_defaults(version: str) -> None:
    """Give all models that are created from now on the defaults of this version of k8sedu.

    Raises:
        DefaultsError: the text is not a version.
    """
    global _chosen  # one choice serves all cells of a notebook
    _chosen = find_defaults(version)


@contextmanager
def use_defaults(version: str) -> Iterator[None]:
    """Give the models that are created in this block the defaults of this version of k8sedu.

    Raises:
        DefaultsError: the text is not a version.
    """
    global _chosen  # as in `set_defaults`
    previous = _chosen
    set_defaults(version)
    try:
        yield
    finally:
        _chosen = previous


def find_defaults(version: str) -> Defaults:
    """Return the defaults that this version of k8sedu shipped with.

    Raises:
        DefaultsError: the text is not a version.
    """
    return CURRENT if _parse_version(version) >= _parse_version(CURRENT.since) else ORIGINAL


def _parse_version(version: object) -> tuple[int, int]:
    """Return the major and the minor number. A patch release never changes a default."""
    match = re.fullmatch(r"(0)\.(\d{1,4})(\.\w+)*", version) if isinstance(version, str) else None
    if match is None:
        raise DefaultsError(f"got {version!r}, expected a version of k8sedu such as '0.7.0'.")
    return int(match[1]), int(match[2])
