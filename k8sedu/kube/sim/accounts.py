"""The ServiceAccounts of a cluster that has no system objects.

A real cluster refuses a Pod whose account is missing. But people simulate a few manifests, and
their real cluster may have the account anyway. So a missing account is assumed to exist, and the
frames say so. Only an account that was deleted in this run is certainly missing.
"""

from k8sedu.kube.api.objects.cluster import ServiceAccount
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.admission_plugins.pods import build_account_error, name_account
from k8sedu.kube.apiserver.lookup import Lookup
from k8sedu.kube.apiserver.policy_matching import Write


def identify_own_account(pod: Pod) -> str:
    """Return the key of a Pod's account. It is empty for `default`, which always comes back."""
    name = name_account(pod)
    return "" if name == "default" else f"{pod.namespace}/{name}"


class Accounts:
    """Remembers which accounts were deleted, and which ones are assumed."""

    def __init__(self) -> None:
        self.assumed: tuple[str, ...] = ()
        """The keys of the missing accounts with which Pods were admitted."""
        self._deleted: set[str] = set()

    def admit(self, lookup: Lookup, write: Write) -> None:
        """Take note of a write.

        Raises:
            ForbiddenError: it creates a Pod whose account was deleted.
        """
        subject = write.object
        if isinstance(subject, ServiceAccount):
            if write.operation == "DELETE":
                self._deleted.add(subject.key)
            self.assumed = tuple(key for key in self.assumed if key != subject.key)
        elif isinstance(subject, Pod) and write.operation == "CREATE":
            self._admit_pod(lookup, subject)

    def _admit_pod(self, lookup: Lookup, pod: Pod) -> None:
        key = identify_own_account(pod)
        if not key or lookup.get(ServiceAccount, pod.namespace, name_account(pod)) is not None:
            return
        if key in self._deleted:
            raise build_account_error(pod)
        if key not in self.assumed:
            self.assumed += (key,)
