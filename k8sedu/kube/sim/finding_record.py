"""The findings of one kubelet (`kube.kubelet.findings`), for the frames of a cluster's run.

Most findings come with no step, so they first appear in the frame of a later one. A Pod's last few
versions are therefore kept, each with its time, and a view can tell what was known in between.
"""

from collections.abc import Mapping

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.kubelet.findings import find_subject, update_findings
from k8sedu.trace import Frozen

MAX_VERSIONS = 6
_NONE = Frozen()


class FindingRecord:
    """Pod → its versions, each a time in milliseconds with container → topic → finding."""

    def __init__(self) -> None:
        self.changes = 0
        """A counter that increases with each change."""
        self._versions: dict[str, tuple[tuple[int, Frozen], ...]] = {}

    def follow(self, uid: str, action: object, now_ms: int) -> None:
        """Update the findings about a Pod after an action of its worker."""
        versions = self._versions.get(uid)
        subjects = versions[-1][1] if versions else _NONE
        subject = find_subject(action)
        old_findings = subjects.get(subject, _NONE)
        findings = update_findings(old_findings, action, now_ms)
        if findings is not old_findings:
            self._add_version(uid, subjects.evolve(**{subject: findings}), now_ms)

    def clear(self, now_ms: int) -> None:
        """Forget the findings, because the machine has lost its containers."""
        for uid in list(self._versions):
            self._add_version(uid, _NONE, now_ms)

    def drop(self, uid: str) -> None:
        """Forget a Pod that is gone."""
        if self._versions.pop(uid, None):
            self.changes += 1

    def find_latest(self, uid: str, container: str) -> Frozen:
        """Return the current findings about a container, by topic."""
        versions = self._versions.get(uid)
        findings: Frozen = versions[-1][1].get(container, _NONE) if versions else _NONE
        return findings

    def frame(self, pods: Mapping[str, Pod]) -> Frozen:
        """Return the versions by the key of their Pod. `pods` has the node's Pods by UID."""
        if not self._versions:
            return _NONE
        # A Pod that was deleted by force can still run beside a newer one with its name.
        uids = {pod.key: uid for uid, pod in pods.items()}
        return Frozen(
            {key: self._versions[uid] for key, uid in uids.items() if uid in self._versions}
        )

    def _add_version(self, uid: str, subjects: Frozen, now_ms: int) -> None:
        earlier = [version for version in self._versions.get(uid, ()) if version[0] < now_ms]
        self._versions[uid] = (*earlier[1 - MAX_VERSIONS :], (now_ms, subjects))
        self.changes += 1
