import pytest
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, rule

from k8sedu.etcd.errors import LeaseExistsError, LeaseNotFoundError, LeaseTTLTooLargeError
from k8sedu.etcd.store.lease import RETRY_MS, TTL_S_MAX, Lessor

IDS = st.integers(1, 5)
KEYS = st.sampled_from([b"a", b"b", b"c"])


class LessorMachine(RuleBasedStateMachine):
    """Random operations on a lessor, compared with a simple model."""

    def __init__(self) -> None:
        super().__init__()
        self.lessor, self.now_ms = Lessor(), 0
        self.due: dict[int, int] = {}
        self.lease_of: dict[bytes, int] = {}

    @rule(lease=IDS, ttl_s=st.integers(0, 9))
    def grant(self, lease: int, ttl_s: int) -> None:
        """A lease is granted once, with at least the minimum TTL."""
        if lease in self.due:
            with pytest.raises(LeaseExistsError):
                self.lessor.grant(lease, ttl_s, now_ms=self.now_ms)
            return
        granted = self.lessor.grant(lease, ttl_s, now_ms=self.now_ms)
        self.due[lease] = self.now_ms + max(ttl_s, 2) * 1000
        assert granted.expiry_ms == self.due[lease]

    @rule(lease=IDS)
    def renew(self, lease: int) -> None:
        """Renewing restarts the countdown of a lease, unless it has expired."""
        if self.due.get(lease, 0) <= self.now_ms:
            with pytest.raises(LeaseNotFoundError):
                self.lessor.renew(lease, now_ms=self.now_ms)
            return
        self.due[lease] = self.now_ms + self.lessor.renew(lease, now_ms=self.now_ms).ttl_s * 1000

    @rule(lease=IDS, key=KEYS)
    def attach(self, lease: int, key: bytes) -> None:
        """A key is attached only to the latest of its leases."""
        if lease in self.due:
            self.lessor.attach(lease, key)
            self.lease_of[key] = lease

    @rule(lease=IDS, key=KEYS)
    def detach(self, lease: int, key: bytes) -> None:
        """Only the lease that has the key can release it."""
        self.lessor.detach(lease, key)
        if self.lease_of.get(key) == lease:
            del self.lease_of[key]

    @rule(passed_ms=st.integers(0, 4_000))
    def wait(self, passed_ms: int) -> None:
        """Expired leases are returned, and ending one deletes its keys in order."""
        self.now_ms += passed_ms
        for lease in self.lessor.expired(now_ms=self.now_ms):
            assert self.due.pop(lease) <= self.now_ms
            assert self.lessor.revoke(lease) == tuple(
                sorted(key for key, of in self.lease_of.items() if of == lease)
            )
            self.lease_of = {key: of for key, of in self.lease_of.items() if of != lease}

    @invariant()
    def is_sound(self) -> None:
        """Leases, keys and countdowns are consistent."""
        self.lessor.check()
        assert {lease.lease_id: lease.expiry_ms for lease in self.lessor.leases} == self.due
        assert all(
            self.lessor.lease_of(key) == self.lease_of.get(key, 0) for key in (b"a", b"b", b"c")
        )


TestLessorMachine = LessorMachine.TestCase


def test_limits() -> None:
    """A short TTL is raised to the minimum, the maximum is 9,000,000,000 s, and 0 is not a valid
    ID.
    """
    lessor = Lessor()
    assert [
        lessor.grant(number, ttl_s, now_ms=0).ttl_s
        for number, ttl_s in ((1, 0), (2, -5), (3, 9_000_000_000))
    ] == [2, 2, 9_000_000_000]
    with pytest.raises(LeaseTTLTooLargeError):
        lessor.grant(4, 9_000_000_001, now_ms=0)
    with pytest.raises(LeaseNotFoundError):
        lessor.grant(0, 5, now_ms=0)


def test_an_unfinished_end_is_proposed_again() -> None:
    """If a lease was not revoked, it is returned again after three seconds; at most 500 are
    returned at once.
    """
    lessor = Lessor()
    for number in range(1, 601):
        lessor.grant(number, 5, now_ms=0)
    assert lessor.next_due_ms() == 5_000
    assert len(lessor.expired(now_ms=5_000)) == 500
    assert len(lessor.expired(now_ms=5_500)) == 100
    assert lessor.expired(now_ms=7_999) == []
    assert len(lessor.expired(now_ms=8_000)) == 500


def test_only_a_leader_counts() -> None:
    """Without a leader, no lease expires; a new leader restarts every countdown and adds an
    election timeout.
    """
    lessor = Lessor(is_primary=False)
    assert lessor.grant(7, 5, now_ms=0).expiry_ms is None
    assert lessor.expired(now_ms=10**9) == []
    lessor.promote(now_ms=1_000, extend_ms=1_500)
    assert lessor.get(7).expiry_ms == 7_500
    lessor.demote()
    lessor.check()
    assert lessor.remaining_s(7, now_ms=9_999) == 5


def test_a_checkpoint_is_where_the_next_leader_begins() -> None:
    """The remaining time of a long lease is recorded after five minutes, and a new leader continues
    from it; a renewal deletes it.
    """
    lessor = Lessor(checkpoints=True)
    lessor.grant(7, 3_600, now_ms=0)
    lessor.grant(8, 60, now_ms=0)
    assert lessor.due_checkpoints(now_ms=299_999) == []
    assert lessor.due_checkpoints(now_ms=300_000) == [(7, 3_300)]
    lessor.checkpoint(7, 3_300, now_ms=300_000)
    lessor.demote()
    lessor.promote(now_ms=400_000)
    assert lessor.get(7).expiry_ms == 3_700_000
    assert lessor.renew(7, now_ms=500_000).expiry_ms == 4_100_000


def test_without_checkpoints_a_long_lease_begins_anew() -> None:
    """By default, nothing is recorded, as in etcd: a new leader restarts a lease of an hour with
    the full hour.
    """
    lessor = Lessor()
    lessor.grant(7, 3_600, now_ms=0)
    assert lessor.due_checkpoints(now_ms=3_000_000) == []
    lessor.demote()
    lessor.promote(now_ms=3_000_000)
    assert lessor.remaining_s(7, now_ms=3_000_000) == 3_600


def test_a_new_leader_spreads_the_ends_of_many_leases() -> None:
    """If thousands of leases would expire together, at most about 750 expire per second."""
    lessor = Lessor(is_primary=False)
    for number in range(1, 4_001):
        lessor.grant(number, 60, now_ms=0)
    lessor.promote(now_ms=0)
    lessor.check()
    ends = [(lease.expiry_ms or 0) // 1_000 for lease in lessor.leases]
    assert min(ends) == 60
    assert max(ends.count(second) for second in set(ends)) <= 1_500
    assert max(ends) >= 64


def test_a_dump_brings_back_leases_without_their_clocks() -> None:
    """A dump contains leases and checkpoints; a leader that loads it starts all countdowns."""
    lessor = Lessor()
    lessor.grant(7, 600, now_ms=0)
    lessor.checkpoint(7, 500, now_ms=0)
    again = Lessor()
    again.restore(lessor.dump(), now_ms=50)
    again.check()
    assert again.get(7).expiry_ms == 500_050


def test_a_lease_cannot_be_renewed_at_the_instant_it_expires() -> None:
    """At its expiry, the leader revokes the lease; a millisecond earlier, it gets its full TTL."""
    lessor = Lessor()
    lessor.grant(1, 10, now_ms=0)
    lessor.grant(2, 10, now_ms=0)
    assert lessor.expired(now_ms=9_999) == []
    assert lessor.renew(1, now_ms=9_999).expiry_ms == 19_999
    with pytest.raises(LeaseNotFoundError):
        lessor.renew(2, now_ms=10_000)
    assert lessor.expired(now_ms=10_000) == [2]


def test_an_id_is_free_again_after_a_revocation() -> None:
    """The new lease has neither the keys nor the pending revocation of the old one."""
    lessor = Lessor()
    lessor.grant(1, 2, now_ms=0)
    lessor.attach(1, b"a")
    with pytest.raises(LeaseExistsError):
        lessor.grant(1, 2, now_ms=0)
    assert lessor.expired(now_ms=2_000) == [1]
    assert (lessor.revoke(1), lessor.lease_of(b"a"), 1 in lessor) == ((b"a",), 0, False)
    assert lessor.grant(1, TTL_S_MAX, now_ms=2_000).keys == ()
    assert lessor.expired(now_ms=2_000 + RETRY_MS) == []


def test_a_key_has_one_lease() -> None:
    """Attaching moves the key, and only its own lease can detach it."""
    lessor = Lessor()
    for lease_id in (1, 2):
        lessor.grant(lease_id, 10, now_ms=0)
        lessor.attach(lease_id, b"a")
    lessor.detach(1, b"a")
    assert [lease.keys for lease in lessor.leases] == [(), (b"a",)]
    lessor.detach(2, b"a")
    assert (lessor.get(2).keys, lessor.lease_of(b"a")) == ((), 0)


def test_the_next_call_is_due_at_the_first_valid_time() -> None:
    """Renewed leases do not count with their old expiry, and a pass has a limit."""
    lessor = Lessor()
    assert lessor.next_due_ms() is None
    for lease_id in (1, 2, 3):
        lessor.grant(lease_id, 10, now_ms=lease_id)
    lessor.renew(1, now_ms=5_000)
    assert (lessor.next_due_ms(), lessor.remaining_s(1, now_ms=5_000)) == (10_002, 10)
    assert lessor.remaining_s(1, now_ms=5_001) == 9
    assert lessor.expired(now_ms=11_000, limit=1) == [2]
    lessor.promote(now_ms=11_000, extend_ms=500)
    assert lessor.next_due_ms() == 21_500
    assert lessor.expired(now_ms=21_500) == [1, 2, 3]


@pytest.mark.parametrize(
    ("ttl_s", "checkpoints"), [(300, []), (301, [1]), (600, [300]), (601, [301, 1])]
)
def test_a_checkpoint_is_due_every_five_minutes(ttl_s: int, checkpoints: list[int]) -> None:
    """The last five minutes of a lease need none."""
    lessor = Lessor(checkpoints=True)
    lessor.grant(1, ttl_s, now_ms=7)
    for count, remaining_s in enumerate(checkpoints, 1):
        now_ms = 7 + count * 300_000
        assert lessor.next_due_ms() == now_ms
        assert lessor.due_checkpoints(now_ms=now_ms) == [(1, remaining_s)]
        lessor.checkpoint(1, remaining_s, now_ms=now_ms)
    assert lessor.expired(now_ms=7 + ttl_s * 1_000) == [1]
    assert lessor.next_due_ms() == 7 + ttl_s * 1_000 + RETRY_MS
    assert lessor.due_checkpoints(now_ms=10**9) == []


def test_only_a_lease_that_is_running_down_gets_a_checkpoint() -> None:
    """A revoked, an expired and a just renewed lease need none; a renewal clears the last one."""
    lessor = Lessor(checkpoints=True)
    for lease_id, ttl_s in ((1, 900), (2, 400), (3, 900), (4, 2_000)):
        lessor.grant(lease_id, ttl_s, now_ms=0)
    lessor.revoke(1)
    lessor.checkpoint(3, 100, now_ms=0)
    assert lessor.renew(3, now_ms=400_000).remaining_s == 0
    assert lessor.due_checkpoints(now_ms=400_000) == [(4, 1_600)]


def test_a_former_leader_has_nothing_due() -> None:
    """It stores checkpoints and reports their TTL, but counts nothing down."""
    lessor = Lessor(checkpoints=True)
    lessor.grant(1, 900, now_ms=0)
    lessor.grant(2, 2, now_ms=0)
    assert lessor.expired(now_ms=2_000) == [2]
    lessor.demote()
    lessor.checkpoint(1, 600, now_ms=2_000)
    assert (lessor.next_due_ms(), lessor.remaining_s(1, now_ms=9_000)) == (None, 600)
    assert lessor.grant(3, 10, now_ms=0).expiry_ms is None


def test_a_restored_leader_counts_down_only_the_dump() -> None:
    """Earlier leases and their keys are gone, and a short TTL is raised to the minimum."""
    lessor = Lessor(min_ttl_s=5)
    lessor.grant(1, 10, now_ms=0)
    lessor.attach(1, b"a")
    lessor.restore([[2, 2, 0], [3, 60, 20]], now_ms=1_000)
    assert [lease[:3] for lease in lessor.leases] == [(2, 5, 6_000), (3, 60, 21_000)]
    assert lessor.lease_of(b"a") == 0


@pytest.mark.parametrize(
    ("ttls_s", "delays_ms"),
    [
        ([10] * 999, {751: 0}),
        ([10] * 1_000, {750: 0, 751: 1_001, 1_000: 1_333}),
        ([2] + [10] * 999, {751: 0, 752: 1_001}),
        ([10] * 500 + [11] * 500, {750: 0, 751: 1, 752: 0}),
    ],
)
def test_a_new_leader_lets_750_leases_expire_in_a_second(
    ttls_s: list[int], delays_ms: dict[int, int]
) -> None:
    """From 1,000 leases on, the others of that second are delayed in proportion to their place."""
    first_id = 2**40
    lessor = Lessor(is_primary=False)
    lessor.restore(
        [[lease_id, ttl_s, 0] for lease_id, ttl_s in enumerate(ttls_s, first_id)], now_ms=0
    )
    lessor.promote(now_ms=50_000, extend_ms=100)
    for place, delay_ms in delays_ms.items():
        lease = lessor.get(first_id + place - 1)
        assert lease.expiry_ms == 50_100 + lease.ttl_s * 1_000 + delay_ms


def test_an_unknown_lease_is_not_found() -> None:
    """A client learns that its lease is gone."""
    with pytest.raises(LeaseNotFoundError):
        Lessor().renew(1, now_ms=0)
