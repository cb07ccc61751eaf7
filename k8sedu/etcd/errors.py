"""The errors of etcd: one class per error, with etcd's message and gRPC status code.

A client receives only the code and the message, so both are part of the model.

Source: etcd 3.5, api/v3rpc/rpctypes/error.go.
Left out: errors of authentication, alarms and membership changes, which the model does not support.
"""

from k8sedu.errors import K8sEduError

# The gRPC status codes that etcd uses here.
INVALID_ARGUMENT = 3
NOT_FOUND = 5
RESOURCE_EXHAUSTED = 8
FAILED_PRECONDITION = 9
OUT_OF_RANGE = 11
UNAVAILABLE = 14


class EtcdError(K8sEduError):
    """etcd rejected the request.

    >>> error = CompactedError()
    >>> error.code, str(error)
    (11, 'etcdserver: mvcc: required revision has been compacted')
    """

    code = 2
    message = "etcdserver: unknown error"

    def __init__(self) -> None:
        super().__init__(self.message)


class EmptyKeyError(EtcdError, ValueError):
    """The request has no key."""

    code = INVALID_ARGUMENT
    message = "etcdserver: key is not provided"


class KeyNotFoundError(EtcdError, LookupError):
    """A put with `ignore_value` or `ignore_lease` names a key that does not exist."""

    code = INVALID_ARGUMENT
    message = "etcdserver: key not found"


class ValueProvidedError(EtcdError, ValueError):
    """A put with `ignore_value` contains a value."""

    code = INVALID_ARGUMENT
    message = "etcdserver: value is provided"


class LeaseProvidedError(EtcdError, ValueError):
    """A put with `ignore_lease` contains a lease."""

    code = INVALID_ARGUMENT
    message = "etcdserver: lease is provided"


class TooManyOpsError(EtcdError, ValueError):
    """The transaction has more operations than the server allows."""

    code = INVALID_ARGUMENT
    message = "etcdserver: too many operations in txn request"


class DuplicateKeyError(EtcdError, ValueError):
    """The transaction writes a key twice, but all its writes have the same revision."""

    code = INVALID_ARGUMENT
    message = "etcdserver: duplicate key given in txn request"


class InvalidSortOptionError(EtcdError, ValueError):
    """The range request has an unknown sort order or sort target."""

    code = INVALID_ARGUMENT
    message = "etcdserver: invalid sort option"


class CompactedError(EtcdError, LookupError):
    """The requested revision has been compacted."""

    code = OUT_OF_RANGE
    message = "etcdserver: mvcc: required revision has been compacted"


class FutureRevisionError(EtcdError, LookupError):
    """The requested revision does not exist yet."""

    code = OUT_OF_RANGE
    message = "etcdserver: mvcc: required revision is a future revision"


class LeaseNotFoundError(EtcdError, LookupError):
    """The lease was never granted, or has been revoked."""

    code = NOT_FOUND
    message = "etcdserver: requested lease not found"


class LeaseExistsError(EtcdError, ValueError):
    """The ID of the new lease is already in use."""

    code = FAILED_PRECONDITION
    message = "etcdserver: lease already exists"


class LeaseTTLTooLargeError(EtcdError, ValueError):
    """The TTL is more than 9,000,000,000 seconds."""

    code = OUT_OF_RANGE
    message = "etcdserver: too large lease TTL"


class RequestTooLargeError(EtcdError, ValueError):
    """The request has more bytes than the server accepts."""

    code = INVALID_ARGUMENT
    message = "etcdserver: request is too large"


class UnhealthyError(EtcdError):
    """A membership change would endanger the majority."""

    code = UNAVAILABLE
    message = "etcdserver: unhealthy cluster"


class NoSpaceError(EtcdError):
    """The database has reached its quota, and the alarm is still active."""

    code = RESOURCE_EXHAUSTED
    message = "etcdserver: mvcc: database space exceeded"


class NoLeaderError(EtcdError):
    """The cluster has no leader at the moment."""

    code = UNAVAILABLE
    message = "etcdserver: no leader"


class TimedOutError(EtcdError):
    """The cluster did not commit the request in time; it may still take effect."""

    code = UNAVAILABLE
    message = "etcdserver: request timed out"


class DeadlineError(EtcdError):
    """The request timed out because the member knew no leader; it has no effect."""

    message = "context deadline exceeded"


class LeaderFailedError(TimedOutError):
    """The request timed out, and there was an election meanwhile; it may still take effect."""

    message = "etcdserver: request timed out, possibly due to previous leader failure"


class LostLeaderError(EtcdError):
    """The leader changed before the request was committed; it may still take effect."""

    code = UNAVAILABLE
    message = "etcdserver: leader changed"


class ProposalDroppedError(EtcdError):
    """The leader is transferring leadership, and accepts no writes; the request has no effect."""

    message = "raft proposal dropped"


class StoppedError(EtcdError):
    """The member is stopping or not running."""

    code = UNAVAILABLE
    message = "etcdserver: server stopped"


class NotLeaderError(EtcdError):
    """The member is not the leader, so it cannot transfer leadership."""

    code = FAILED_PRECONDITION
    message = "etcdserver: not leader"


class BadTransfereeError(EtcdError, ValueError):
    """The target of a leadership transfer is not a member."""

    code = FAILED_PRECONDITION
    message = "etcdserver: bad leader transferee"
