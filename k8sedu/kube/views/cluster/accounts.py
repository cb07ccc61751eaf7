"""The ServiceAccount that a run assumes for a Pod, in the words of the picture and of `explain`."""

from collections.abc import Iterable

from k8sedu.language import Words, join_with_and, say
from k8sedu.trace import Frozen


def describe_assumed_accounts(frame: Frozen, pods: Iterable[Frozen]) -> Words | None:
    """Return the assumption under which these Pods were admitted, if there is one."""
    assumed = frame.get("assumed_accounts")
    if not assumed:
        return None
    keys = dict.fromkeys(pod.get("account") for pod in pods)
    names = [key.partition("/")[2] for key in assumed if key in keys]
    if not names:
        return None
    forms = "The run assumes that the ServiceAccount {x} exists", "模拟假定 ServiceAccount {x} 存在"
    if len(names) > 1:
        forms = "The run assumes that the ServiceAccounts {x} exist", forms[1]
    return say(*forms, x=join_with_and(names))
