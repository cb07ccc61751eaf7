"""The six pictures explain short scripts whose outcome can be worked out on paper."""

from k8sedu import borg, etcd, raft, scheduler, service
from k8sedu.language import as_bilingual
from k8sedu.workload.jobs import Job, Machine, Workload
from k8sedu.workload.resources import GIB, Resources


def read_words(frame):
    """Return the headline and the caption of a frame."""
    return f"{as_bilingual(frame.scene.title).en}\n{as_bilingual(frame.scene.caption).en}".replace(
        "**", ""
    )


def assert_story(film, phrases):
    """Assert that the headlines and captions have these phrases, one a line, in this order."""
    rest = "\n".join(map(read_words, film.frames))
    for phrase in map(str.strip, phrases.strip().splitlines()):
        assert phrase in rest
        rest = rest.partition(phrase)[2]


def assert_state(frame, beginnings):
    """Assert that each of these lines begins a row of a frame's description."""
    rows = "".join(f"\n{row.text.en}" for row in frame.scene.description)
    for beginning in map(str.strip, beginnings.strip().splitlines()):
        assert f"\n{beginning}" in rows


def find_frame(film, phrase):
    return next(frame for frame in film.frames if phrase in read_words(frame))


def test_four_servers_need_three():
    """Half of them elect nobody. A server that has missed everything is refused, and repaired."""
    script = """
        at 0 crash n4; at 10 timeout n1; at 30 request x=1; at 50 crash n1; at 60 timeout n2
        at 80 restart n4; at 90 timeout n4; at 110 timeout n2
    """
    film = raft.simulate(script, size=4, duration="130ms").play().film
    assert_story(
        film,
        """
        3 of 4 servers are running, and a quorum is 3
        n1 asks for votes in term 1
        n2 grants its vote to n1: it has not voted in term 1 yet
        it has 2 of 4 votes, needs 3
        Term 1 elects n1
        n1 becomes leader of term 1: 3 of 4 votes are a majority
        up to index 1: 2 of 4 have confirmed, 3 are needed
        Index 1 is committed: a majority (3 of 4) has confirmed it in n1’s term 1
        appends it to its log at index 2
        stores 1 entry at index 2: the previous entry, index 1 of term 1,
        n1 commits x=1
        No quorum: only 2 of 4 servers are running
        The leader n1 crashes
        2 of 4 servers are running, but a quorum is 3
        n4 restarts with term 0 and an empty log
        n4 asks about term 1, but n3 is already in term 2
        n4 gives up its candidacy: it learned of term 2, which is higher than its own term 1
        n2 tries again in term 3
        In term 2 it got 2 of 4 votes, needs 3
        follows index 2 of term 1: its log ends at index 0
        n2 goes back and sends entries from index 1
        n2 leads term 3, and everything up to index 3 is committed
        """,
    )
    assert_story(
        film.lecture,
        """
        n4 stops: 3 of 4 servers are running
        n1 leads term 1
        x=1 is committed
        n1 stops. There is no leader
        n2 asks for votes in term 2, but reaches only 2 of 4 servers
        n4 rejects AppendEntries: it has no entry 2
        In the end, n2 leads term 3: x=1 is committed
        """,
    )
    assert_state(
        film.frame_at(75_000),
        """
        n1: down, led term 1, voted for itself
        n2: candidate, term 2, voted for itself
        n3: follower, term 2, voted for n2
        n4: down, term 0
        Quorum: 3 of 4 votes
        Votes for n2: term 2, 2 counted (from n2 and n3)
        Log of n3: entry 1 (term 1) is empty, entry 2 (term 1) has x=1, known to be committed
        Newest value: x=1, on 3 of 4 servers, committed
        """,
    )


def test_a_leader_in_the_minority_commits_nothing():
    """Each server votes once in a term, and the higher term wins when the network heals."""
    script = """
        at 0 timeout n1; at 0 timeout n2; at 30 partition n1 n2; at 40 request x=1
        at 50 timeout n3; at 80 heal; at 85 timeout n2
    """
    film = raft.simulate(script, size=5, duration="130ms").play().film
    assert_story(
        film,
        """
        n1 and n2 compete in term 1
        n2 withholds its vote from n1: it has already voted for itself in term 1
        n1 did not get the vote of n2
        n2 gives up its candidacy: it hears from n1, which has won term 1
        A partition cuts n1 and n2 off from n3, n4 and n5
        Only the side of n3 has a quorum: n3 reaches 3 of 5 servers
        Lost: AppendEntries from n1 to n3, on a cut link
        Two leaders: only n3 has a majority
        Two leaders: n1 in term 1, n3 in term 2
        n5 withholds its vote from n2: it has already voted for n3 in term 2
        n1 steps down: term 2 is higher
        too many voters have refused
        """,
    )
    assert_state(
        film.frame_at(79_000),
        """
        n1: outdated leader, term 1
        n3: leader, term 2
        Votes for n3: term 2, 3 counted (from n3, n4 and n5), elected
        Log of n2: entry 1 (term 1) is empty, entry 2 (term 1) has x=1, known to be committed
        Newest value: x=1, on 2 of 5 servers, not known to be committed
        Network: partitioned into 2 sides, one with n1 and n2, one with n3, n4 and n5
        """,
    )


def test_only_a_change_makes_a_revision():
    """Every write and every election takes an entry. A transaction makes one revision."""
    script = """
        at 0 timeout n1; at 100 put a 1; at 200 get a; at 300 del b
        at 400 txn if mod a = 2 then put a 2 and put b 3; at 500 compact 3
        at 600 isolate n1; at 3s del a; at 3.5s heal
    """
    film = etcd.simulate(script, duration="4s").play("terms").film
    assert_story(
        film,
        """
        n1 is elected in term 1
        Entry 1 makes no revision: it stays at 1
        a new leader’s empty entry
        “put a 1” makes revision 2
        “get a” returns 1
        “delete b” makes no revision: it stays at 2
        there is no key b
        “txn” makes revision 3
        Entry 4 is committed
        “compact 3” makes no revision: it stays at 3
        n1 still acts as the leader, but cannot commit
        is elected in term 2
        the revision stays at 3
        It has to pass n1, which is cut off from the majority
        n1 catches up, still at revision 3
        It had missed entry 6,
        “delete a” makes revision 4
        committed as entry 7
        """,
    )
    assert_story(film.lecture, "From term 1 to term 2, the revision never falls")
    assert_state(film.frames[-1], "Term: 2\nRevision: 4\nLog index: 7\nn1: running, at revision 4")


def test_a_member_that_is_down_keeps_its_revision():
    """A write waits while two of three are down."""
    script = """
        at 0 timeout n1; at 100 crash n3; at 200 put a 1; at 300 put a 2; at 400 crash n2
        at 500 put a 3; at 700 restart n3; at 1s crash n1
    """
    film = etcd.simulate(script, duration="1.2s").play("terms").film
    assert_story(
        film,
        """
        2 of 3, enough for a quorum
        A quorum commits entry 3, while n3 is down and stays at revision 1
        1 of 3. Without a quorum
        n1 cannot reach a quorum
        n3 starts again at revision 1
        It is 2 revisions behind
        n3 catches up, from revision 1 to 3
        It had missed entries 2 and 3
        “put a 3” makes revision 4
        The leader n1 crashes
        """,
    )
    assert_story(film.lecture, "Without a quorum, the revision stays at 4")
    assert_state(
        film.frame_at(400_000),
        """
        Term: 1, n1 leads
        n1: leader, running, at revision 3
        n2: down, at revision 3
        n3: down, at revision 1
        """,
    )
    assert_state(film.frames[-1], "Term: 1, no leader")


def test_a_read_takes_the_last_change_up_to_its_revision():
    """The key a has the revisions 2, 4, the tombstone 5, and 6."""
    script = """
        put a 1; put b 2; put a 3; del a; put a 4
        get a --rev 3; get a --rev 5; get c; compact 6; get a --rev 4
    """
    film = etcd.run_commands(script).play("trees").film
    assert_story(
        film,
        """
        a is not in the key index
        The index adds revision 2 to a
        starts a generation
        The backend appends record 2
        Revision 2 sets a to 1
        The key index finds a
        The older revisions of the key stay
        The index adds revision 5 to a
        a tombstone, which ends the generation
        Revision 5 deletes a
        starts a generation
        a new page starts beside it
        Revision 2 is the last change of a up to revision 3
        The backend reads the record of revision 2
        At revision 3, a is 1
        written at revision 2
        The newest revision up to 5 is a tombstone
        the key was deleted at 5
        At revision 6, c does not exist
        the key is not in the index
        The backend removes 3 records
        Reads at revision 6 or later return what they did before
        etcd rejects the request
        compacted at revision 6
        """,
    )
    assert_state(
        find_frame(film, "The index adds revision 6"),
        """
        Index node 1 (root): key a (revisions 2, 4, 5, 6), key b (revision 3)
        History of a: generation 1 (revisions 2, 4, 5; 5 is a tombstone), generation 2 (revision 6;
        Backend: a B+tree on disk, 4 records, the new revision has no record yet
        Leaf page 1: revision 2 (a = 1), revision 3 (b = 2), revision 4 (a = 3), revision 5 (tomb
        Store: at revision 5
        """,
    )
    assert_state(
        film.frames[-1],
        """
        History of a: generation 2 (revision 6; the key exists), compaction removed revisions 2, 4, 5
        Backend: a B+tree on disk, 2 records
        Leaf page 1: revision 2 (a hole left by compaction), revision 3 (b = 2)
        Store: at revision 6, compacted at revision 6
        """,
    )


def test_a_new_leader_gives_a_lease_its_full_ttl_and_an_election_timeout():
    """The KeepAlive moves the deadline to 5 s. After the election at 3.2 s, 4 + 1 s are left."""
    script = """
        at 0 timeout n1; at 100 grant 7 4; at 200 put a 1 lease 7; at 300 put b 1 lease 7
        at 1s keep_alive 7; at 1.5s put b 2; at 2s crash n1; at 9.5s keep_alive 7
    """
    film = etcd.simulate(script, duration="10s").play("leases").film
    assert_story(
        film,
        """
        etcd holds no lease
        Lease 7 is granted with a TTL of 4 s
        a is attached to lease 7
        The deadline of lease 7 is at 4.1 s
        renews lease 7: its TTL starts over
        A put without a lease detaches b from lease 7
        With no leader, no lease counts down
        The leader n1 crashes
        The new leader n2 resets every TTL
        The deadline of lease 7 is at 8.2 s
        Lease 7 outlives its old deadline
        The TTL of lease 7 reaches 0: n2 checks for that every 500 ms
        Lease 7 expired late: a new leader had reset its TTL
        Revision 5 deletes the key of lease 7: the leader has revoked the expired lease
        “keep_alive 7” returns a TTL of 0 s
        Lease 7 ended at 8.5 s
        """,
    )
    assert_state(
        film.frame_at(3_000_000),
        """
        Members: no leader, n1 is down
        Leases: 1 in etcd now
        Remaining TTL of lease 7: on hold
        KeepAlives that renewed lease 7: 1 in this period, the latest at 1 s
        """,
    )
    assert_state(
        film.frames[-1],
        """
        Leases: 0 in etcd now
        Lease 7: TTL 4 s, client c1, expired and gone
        Keys of lease 7: a (deleted at 8.5 s), b (has had no lease since 1.5 s)
        At 3.2 s: n2 becomes the leader in term 2, after a gap of 1.2 s
        At 3.2 s: the new leader resets lease 7 to 5 s
        At 5 s: lease 7 outlives its old deadline
        """,
    )


def test_borg_preempts_as_few_batch_tasks_as_possible():
    """Each machine of the small cell has 8 cores and 32 GiB. Production preempts no production."""
    workload = borg.small_cell.workload(web_priority=200)
    film = borg.simulate(workload, seed=borg.small_cell.SEED, duration="6s").play().film
    assert_story(
        film,
        """
        Its priority is 200 (production), and it needs 2 cores, 8 GiB, ssd=yes
        4 of 5 machines are feasible for db/0
        has the same score, so either will do
        is feasible and has room, so no task is preempted
        Its priority is 110 (batch)
        It costs 0 victims; the runner-up, m4, would cost 2
        No other machine is feasible
        m1: constraint not met: ssd=yes
        m3: needs 7 cores, 5 free; needs 8 GiB, 4 GiB free
        m4: needs 7 cores, 6 free even with preemption
        api/0 stays pending: no machine is feasible
        too little cpu (3 machines), constraint not met (1 machine), too little cpu and memory
        Its priority is 0 (best effort)
        m2: needs 4 cores, 2 free; production band: 200 can't preempt 200
        m4: feasible, by preempting 2 batch tasks
        It costs 1 victim; the runner-up, m4, would cost 2
        logs/0 is preempted on m5
        It has priority 110 and web/0 has 200
        web/0 gets machine m5, and logs/0 makes room
        logs/0 gets machine m1
        In the end, 9 tasks are placed and 4 are pending
        """,
    )
    assert_state(
        film.frames[-1],
        """
        m3: ssd=yes, capacity 8 cores and 32 GiB, 5 cores and 4 GiB free, runs cache/0 (prod, 3 cores
        m5: ssd=yes, capacity 8 cores and 32 GiB, 0 cores and 12 GiB free, runs ads/0
        Pending, batch, priority 110: report/0 (user eve)
        Pending, best effort, priority 0: test/0 (user eve)
        """,
    )


def test_kubernetes_nominates_the_node_with_the_lowest_victim():
    """The victim keeps its resources while it terminates, and its replacement fits nowhere."""
    machines = [Machine("m1", Resources(4000, 8 * GIB)), Machine("m2", Resources(2000, 8 * GIB))]
    jobs = [
        Job("low", "ann", Resources(3000, GIB), priority=0),
        Job("mid", "ann", Resources(2000, GIB), priority=100, arrival_ms=100),
        Job("big", "ann", Resources(1000, 9 * GIB), priority=100, arrival_ms=300),
        Job("high", "ann", Resources(2000, GIB), priority=200, arrival_ms=500),
    ]
    film = scheduler.simulate(Workload.of(machines, jobs), duration="4s").play().film
    assert_story(
        film,
        """
        takes low-0 from the queue. Its priority is 0
        1 of 2 nodes passes the filter for low-0
        low-0 is assumed on m1
        low-0 is bound to m1
        mid-0 is bound to m2
        not enough memory (2), not enough cpu (1)
        big-0 stays Pending
        low-0 must go, and high-0 is nominated for m1
        lowest victim priority
        It has made room for high-0
        takes high-0 from the queue again. Its priority is 200
        tries a nominated node first
        In the end, 2 Pods are placed and 2 are pending
        """,
    )
    assert_state(
        find_frame(film, "low-0 is terminating"),
        """
        Node m1: CPU 3 of 4 requested, RAM 1 of 8 GiB requested, 1 Pod in all, low-0 (terminating
        Pending (unschedulable): big-0 (priority 100), high-0 (priority 200)
        m1: nominated, reserved for high-0
        """,
    )
    assert_state(
        film.frames[-1],
        """
        Node m1: CPU 2 of 4 requested, RAM 1 of 8 GiB requested, 1 Pod in all, high-0
        m1: rejected, needs 3 cores, 2 free
        m2: rejected, needs 3 cores, 0 free
        """,
    )


def test_rules_lead_to_a_dead_pod_until_each_node_has_synced():
    """The EndpointSlice learns of it first. The two other Pods then get half each."""
    film = service.simulate("at 500 kill web-1", nodes=2, duration="1s").play().film
    assert_story(
        film,
        """
        One stable address leads to 3 ready Pods
        web-1 is gone, but the EndpointSlice lags behind
        A connection is lost: node-1 still sends to web-1, which is gone
        a stale rule on node-1 still leads to it
        updates the EndpointSlice: it lists 2 ready endpoints
        node-1 is up to date, but node-2 still has stale rules
        One stable address leads to 2 ready Pods
        Stale rules sent connections to web-1 after it was gone
        """,
    )
    assert_state(
        find_frame(film, "updates the EndpointSlice"),
        """
        Service web: selector app=web, ClusterIP 10.96.0.7, TCP port 80 to target port 8080
        EndpointSlice: 2 endpoints
        kube-proxy’s rules on node-1: iptables mode, 3 endpoints
        Rule for web-2 (10.244.2.10:8080): share of new connections: 1/3
        web-1: gone
        """,
    )
    assert_state(
        film.frames[-1],
        """
        Rule for web-2 (10.244.2.10:8080): share of new connections: 1/2
        web-2: ready, address 10.244.2.10, on node-2
        node-2: in sync
        """,
    )


def test_terminating_pods_answer_if_no_other_is_ready():
    """So nothing is lost during their grace period."""
    film = service.simulate("at 200 scale 0", nodes=2, duration="0.5s").play().film
    assert_story(
        film,
        """
        web-3 is terminating, but the EndpointSlice lags behind
        One stable address leads to 3 terminating Pods
        Every connection reached a Pod
        """,
    )
    assert_state(
        film.frames[-1],
        "EndpointSlice: 3 endpoints, web-1 (10.244.1.10:8080) listed as terminating",
    )
