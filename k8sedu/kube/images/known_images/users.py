"""The user and the groups of a container's processes.

The `securityContext` gives numbers. The container runtime looks them up in the image's
`/etc/passwd`, which adds a home folder and, unless `runAsGroup` is set, the primary group.

Source: Kubernetes documentation, "Configure a Security Context for a Pod or Container".
Left out: supplementary groups from the image's `/etc/group`.
"""

from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.images.known_images.files import image_files
from k8sedu.kube.images.known_images.systems import security_of


class Account(NamedTuple):
    """The identity of a process."""

    user: int
    group: int
    groups: tuple[int, ...]
    """All groups in ascending order, including the primary one."""
    home: str = "/"


def _look_up_user(passwd: str, user: int) -> tuple[str, str]:
    """Return the primary group and the home folder of a user, or the runtime's defaults."""
    for line in passwd.splitlines():
        _name, _password, user_id, group_id, _comment, home, _shell = line.split(":")
        if user_id == str(user):
            return group_id, home
    return "0", "/"


def account_of(pod: Pod, container: Container) -> Account:
    """Return the identity of a container's processes.

    >>> account_of(Pod(), Container(image="nginx", security_context={"runAsUser": 101}))
    Account(user=101, group=101, groups=(101,), home='/nonexistent')
    """
    security = security_of(pod, container)
    user = int(security.get("runAsUser") or 0)
    default_group, home = _look_up_user(image_files(container)["/etc/passwd"], user)
    group = int(default_group if security.get("runAsGroup") is None else security["runAsGroup"])
    groups = {group, security.get("fsGroup"), *(security.get("supplementalGroups") or ())}
    return Account(
        user, group, tuple(sorted(group_id for group_id in groups if group_id is not None)), home
    )
