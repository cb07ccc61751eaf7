"""The quota of a database, and the alarm that it raises.

A database that reaches its quota raises the alarm NOSPACE. From then on every member rejects puts,
transactions that write, and new leases, until the alarm is disarmed. Reads and deletes still work.
Compaction alone does not help: it leaves free pages in the file, and the quota limits the size of
the whole file. So recovery takes three steps: compact, defragment each member, disarm the alarm.

Source: etcd 3.5, server/etcdserver/api/v3rpc/quota.go, server/etcdserver/apply.go
(applierV3Capped), server/storage/quota.go; https://etcd.io/docs/latest/op-guide/maintenance.
Left out: the alarm CORRUPT, and the default of 2 GB: without a quota, the model has no limit.
"""

from typing import Any

from k8sedu.etcd.api import Alarm, AlarmRequest, LeaseGrantRequest, PutRequest, TxnRequest
from k8sedu.etcd.errors import NoSpaceError
from k8sedu.etcd.store.file_size import used_bytes
from k8sedu.etcd.store.mvcc import Store

PUT_BYTES = 256
"""Estimated size of a put, in addition to its key and value."""


class Quota:
    """The size of a member's database, its limit, and the cluster's alarms.

    >>> quota = Quota(Store(), limit_bytes=100)
    >>> quota.is_exceeded_by(PutRequest("a", "1"))
    True
    """

    def __init__(self, store: Store, *, limit_bytes: int = 0) -> None:
        self.store = store
        self.limit_bytes = limit_bytes
        self.alarms: dict[Alarm, None] = {}

    @property
    def size_bytes(self) -> int:
        """The size of the file, including free pages."""
        return max(self.store.allocated_bytes, used_bytes(self.store.backend))

    def is_exceeded_by(self, request: Any) -> bool:
        """Return whether a request would exceed the quota, so that the member raises the alarm."""
        cost_bytes = _cost_bytes(request)
        # Reads and deletes cost nothing. They must pass, or a full database could not recover.
        if not self.limit_bytes or not cost_bytes:
            return False
        return self.size_bytes + cost_bytes >= self.limit_bytes

    def check(self, request: Any) -> None:
        """Reject a request that needs space during the alarm.

        Raises:
            NoSpaceError: the alarm is active.
        """
        # The alarm decides, not this member's size: files differ in size, but all members must
        # reject the same requests.
        if self.alarms and _cost_bytes(request):
            raise NoSpaceError

    def handle(self, request: AlarmRequest) -> tuple[Alarm, ...]:
        """Raise, disarm or list alarms, and return them."""
        alarm = Alarm(request.memberID, request.alarm)
        if request.action == "ACTIVATE":
            self.alarms[alarm] = None
            return (alarm,)
        alarms = tuple(self.alarms)
        if request.action == "DEACTIVATE":
            self.alarms.clear()
        return alarms

    def defragment(self) -> None:
        """Write the file again without its free pages."""
        self.store.allocated_bytes = 0


def _cost_bytes(request: Any) -> int:
    """Estimate the space that a request needs; 0 if it only reads or deletes."""
    if isinstance(request, PutRequest):
        return PUT_BYTES + len(request.key) + len(request.value)
    if isinstance(request, TxnRequest):
        # The comparisons have not run yet, so the larger branch counts (etcd's costTxn).
        branches = (request.success, request.failure)
        return max(sum(map(_cost_bytes, operations)) for operations in branches)
    return PUT_BYTES if isinstance(request, LeaseGrantRequest) else 0
