"""The notes about etcd: Raft, terms and revisions, the API, and the files on disk."""

from k8sedu.course.notes.claims import ANSWERED, CORRECTED, RIGHT, Chapter, Claim
from k8sedu.language import Words

STORE = (
    Chapter(
        Words("etcd and Raft", "etcd：Raft 解决故障"),
        """
        >>> from k8sedu import etcd, raft
        >>> from k8sedu.raft import quorum
        >>> run = raft.simulate("at 300ms request x=1; at 500ms crash n1; at 1.2s request x=2", size=3, seed=7, duration="1.5s")
        """,
        (
            Claim(
                Words(
                    "Open: reliable, since it forms a cluster without other components",
                    "待解：可信赖在于单独支持集群化方案",
                ),
                ANSWERED,
                "raft_log",
                Words(
                    "Yes: three members replicate the same log without relying on any other"
                    " component.",
                    "是的：三个成员之间互相复制同一份日志，不需要别人帮忙。",
                ),
                """
                >>> {name: dict(node.machine) for name, node in run.at_ms(490).frame.nodes.items()}
                {'n1': {'x': '1'}, 'n2': {'x': '1'}, 'n3': {'x': '1'}}
                """,
            ),
            Claim(
                Words(
                    "It keeps everything important about the cluster", "存储 K8s 集群所有重要信息"
                ),
                RIGHT,
                "objects_and_api",
                Words(
                    "etcd stores all API objects, each under its own key.",
                    "API server 有的全在这里，每个对象一个键。",
                ),
                """
                >>> from random import Random
                >>> from k8sedu.kube import ApiServer
                >>> server = ApiServer(Random(0))
                >>> made = server.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "shop"}}, now_ms=0)
                >>> [each.key for each in server.storage.store.range("/registry/", "/registry0").kvs][:2]
                [b'/registry/configmaps/default/shop', b'/registry/namespaces/default']
                """,
            ),
            Claim(
                Words(
                    "When the leader fails, a new one is elected",
                    "leader 出现故障后会自动选取另一个",
                ),
                RIGHT,
                "raft_election",
                Words(
                    "This run shows the first leader, its successor, and the data written after"
                    " the crash.",
                    "先是谁领导，崩溃之后是谁，以及那时写入了什么。",
                ),
                """
                >>> [step.actor for step in run.where("become_leader")], dict(run[-1].frame.nodes.n2.machine)
                (['n1', 'n2'], {'x': '2'})
                """,
            ),
            Claim(
                Words("A client can use any member", "客户端仅需选择其中任意一个"),
                RIGHT,
                "raft_log",
                Words(
                    "Any member accepts requests from clients (first list). Followers forward"
                    " writes to the leader (second list), which decides their order.",
                    "客户端问过的成员，以及从其他成员那里收到写请求的那一个：领导者，由它决定顺序。",
                ),
                """
                >>> asked = etcd.simulate(seed=3, duration="3s", clients=etcd.Clients(writers=3))
                >>> [sorted({step.actor for step in asked.where(kind)}) for kind in ("receive_client_request", "receive_propose")]
                [['n1', 'n2', 'n3'], ['n2']]
                """,
            ),
            Claim(
                Words("A quorum is (n + 1) / 2", "quorum 是（n+1）/2"),
                CORRECTED,
                "raft_election",
                Words(
                    "That holds only when n is odd. A quorum is more than half of the members, or"
                    " ⌊n/2⌋ + 1, so a cluster of four needs three.",
                    "只有奇数时才对。quorum 是超过半数，即 ⌊n/2⌋ + 1：四个成员要三个。",
                ),
                """
                >>> {size: quorum.majority(size) for size in (3, 4, 5)}
                {3: 2, 4: 3, 5: 3}
                """,
            ),
            Claim(
                Words(
                    "Three members survive the loss of one, five the loss of two",
                    "3 个节点容许 1 个故障，5 个容许 2 个",
                ),
                RIGHT,
                "raft_election",
                Words(
                    "A fourth member does not help: four members tolerate only one failure, just"
                    " as three do.",
                    "第四个成员没有带来好处：四个也只容许一个故障，和三个一样。",
                ),
                """
                >>> {size: quorum.tolerated_failures(size) for size in (3, 4, 5)}
                {3: 1, 4: 1, 5: 2}
                """,
            ),
            Claim(
                Words(
                    "Paxos and Raft differ in how they elect",
                    "Paxos 和 Raft 的区别在于选举的具体过程",
                ),
                RIGHT,
                "break_raft",
                Words(
                    "In Raft, a server can win an election only if its log contains all committed"
                    " entries. Without this rule, an invariant is violated:",
                    "在 Raft 里，只有日志包含所有已提交条目的人才能当选。去掉这条规则，承诺就被打破：",
                ),
                """
                >>> raft.find_violation(raft.Rules.without("election_restriction"))[-1].detail.invariant
                'leader_completeness'
                """,
            ),
        ),
    ),
    Chapter(
        Words("Term and revision", "Term 与 Revision"),
        """
        >>> from k8sedu import etcd, raft
        >>> from k8sedu.etcd.api import PutRequest, TxnRequest
        >>> store = etcd.Store()
        >>> for value in ("value0", "value1", "value2"):
        ...     answer = store.put("key", value)
        """,
        (
            Claim(
                Words(
                    "The term increases by one with each new leader",
                    "Leader 切换，term 的值就会 +1",
                ),
                CORRECTED,
                "term_and_revision",
                Words(
                    "The term increases with every election. After a split vote, the next"
                    " leader's term is at least two higher.",
                    "每次尝试参选都会 +1。选票分散之后，下一位领导者的 term 会高出不止 1。",
                ),
                """
                >>> split = raft.simulate("at 1ms align_timers", size=5, seed=1, duration="700ms")
                >>> [step.detail.term for step in split.where("become_leader")]
                [2]
                """,
            ),
            Claim(
                Words(
                    "The revision increases by one with each change",
                    "创建、修改、删除，revision 都会 +1",
                ),
                CORRECTED,
                "term_and_revision",
                Words(
                    "The revision increases by one with each request that changes something. A"
                    " transaction with three puts creates one revision; deleting a missing key"
                    " creates none.",
                    "准确地说，每个有改动的请求 +1。含三次 put 的事务只占一个 revision；什么也没删的删除不占。",
                ),
                """
                >>> before = store.revision
                >>> three = store.txn(TxnRequest(success=(PutRequest("x", "1"), PutRequest("y", "2"), PutRequest("z", "3"))))
                >>> nothing = store.delete_range("missing")
                >>> store.revision - before
                1
                """,
            ),
            Claim(
                Words(
                    "Revisions only grow, under any leader", "跨 Leader 任期，revision 全局单调递增"
                ),
                RIGHT,
                "term_and_revision",
                Words(
                    "Here are the term and the revision before and after the leader crashes.",
                    "领导者崩溃前后的 term 和 revision。",
                ),
                """
                >>> crash = etcd.simulate("at 6s crash n1", seed=7, duration="12s", clients=2)
                >>> [(member.term, member.revision) for member in (crash.at_ms(ms).frame.nodes.n2 for ms in (5_900, 12_000))]
                [(1, 15), (2, 19)]
                """,
            ),
            Claim(
                Words(
                    "A key has many versions; without a revision you get the latest",
                    "不指定版本号，返回最新的版本",
                ),
                RIGHT,
                "two_trees",
                Words(
                    "You can read both the latest value and the value at an earlier revision.",
                    "和笔记里一样：最新的值，和较早修订版本的值。",
                ),
                """
                >>> store.get("key").value, store.get("key", revision=3).value
                (b'value2', b'value1')
                """,
            ),
            Claim(
                Words(
                    "A B+ tree maps revisions to values, and a B-tree maps keys to revisions",
                    "b+tree：revision 到 value；btree：key 到 revision",
                ),
                RIGHT,
                "two_trees",
                Words(
                    "etcd first looks up the key's revisions in memory and then reads the record"
                    " from disk.",
                    "先在内存里找到键的 revision，再到磁盘上取记录。",
                ),
                """
                >>> [" ".join(map(str, life)) for life in store.index.get(b"key").generation_texts()]
                ['2 3 4']
                """,
            ),
            Claim(
                Words(
                    "A periodic compaction removes old versions", "周期性的 Compaction 清理历史数据"
                ),
                CORRECTED,
                "two_trees",
                Words(
                    "By default, etcd does not compact on its own. In a Kubernetes cluster, the"
                    " API server requests a compaction every five minutes. Compaction removes old"
                    " versions and keeps the latest one.",
                    "etcd 默认不会自己开始：在集群里，是 API server 每五分钟要求一次。之后旧版本没有了，最新的留下。",
                ),
                """
                >>> old = etcd.Store()
                >>> puts, compacted = [old.put("key", value) for value in ("value0", "value1")], old.compact(3)
                >>> old.get("key").value
                b'value1'
                >>> old.get("key", revision=2)
                Traceback (most recent call last):
                    ...
                k8sedu.etcd.errors.CompactedError: etcdserver: mvcc: required revision has been compacted
                """,
            ),
        ),
    ),
    Chapter(
        Words("The API: watch, transactions, leases", "API：watch、transactions、lease"),
        """
        >>> from k8sedu import etcd
        >>> from k8sedu.etcd.api import WatchCreateRequest
        """,
        (
            Claim(
                Words(
                    "A watch can begin at any past revision",
                    "从任意历史时刻开始创建 watcher",
                ),
                CORRECTED,
                "watch_and_txn",
                Words(
                    "A watch can start at any revision that has not been compacted. A watch that"
                    " starts at revision 2 receives both past and new changes. One that starts at"
                    " a compacted revision fails, and the response contains the first available"
                    " revision.",
                    "没有被压缩的才行。从 2 开始，旧的和新的变更都能收到；从已压缩的开始会被拒绝，"
                    "并被告知可以从哪里开始。",
                ),
                """
                >>> store = etcd.Store()
                >>> hub, changes = etcd.WatchHub(store), [store.put("a", value) for value in "123"]
                >>> watch = hub.create(WatchCreateRequest("a", start_revision=2), stream=1)
                >>> hub.sync()
                >>> [event.kv.value for response in hub.receive(1) for event in response.events]
                [b'1', b'2', b'3']
                >>> compacted = store.compact(4)
                >>> watch = hub.create(WatchCreateRequest("a", start_revision=2), stream=2)
                >>> hub.sync()
                >>> hub.receive(2)[-1].compact_revision
                4
                """,
            ),
            Claim(
                Words(
                    "Clients can also use HTTP, for example with curl",
                    "也可以直接通过 http（类似 curl）访问",
                ),
                RIGHT,
                "a_real_etcd",
                Words(
                    "Yes, through a gateway that converts JSON to requests; keys and values are"
                    " base64-encoded.",
                    "通过把 JSON 变成请求的网关；键和值用 base64 编码。",
                ),
                """
                >>> from k8sedu.etcd.serving import gateway_json
                >>> read = gateway_json.read_request("/v3/kv/put", {"key": "YQ==", "value": "MQ=="})
                >>> read.key, read.value
                (b'a', b'1')
                """,
            ),
            Claim(
                Words(
                    "A transaction is if, then, else, and is atomic",
                    "一段 if-else 程序，保证原子性",
                ),
                RIGHT,
                "watch_and_txn",
                Words(
                    "Both changes have the same revision, so no client can see only one of them."
                    " The second time, the comparison fails and the else branch runs:",
                    "两处改动共用一个 revision；谁也看不到只改了一半的样子。再问一次，走的就是另一条路：",
                ),
                """
                >>> from k8sedu.etcd.api import Compare, PutRequest, RangeRequest, TxnRequest
                >>> store = etcd.Store()
                >>> made, unchanged = store.put("a", "1"), Compare("a", "MOD", "EQUAL", mod_revision=2)
                >>> both = TxnRequest((unchanged,), (PutRequest("a", "2"), PutRequest("b", "2")), (RangeRequest("a"),))
                >>> [store.txn(both).succeeded for _ in range(2)], [store.get(key).mod_revision for key in "ab"]
                ([True, False], [3, 3])
                """,
            ),
            Claim(
                Words(
                    "That is how several API servers keep one object consistent",
                    "多个 API server 对同一数据修改的一致性",
                ),
                RIGHT,
                "objects_and_api",
                Words(
                    "A write based on a stale version fails, and the client has to read the"
                    " object again.",
                    "拿着旧版本去写的会被拒绝，必须重新读。",
                ),
                """
                >>> from random import Random
                >>> from k8sedu import kube
                >>> server = kube.ApiServer(Random(0))
                >>> seen = server.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}, now_ms=0)
                >>> first = server.update(seen.evolve(data={"by": "one"}))
                >>> try:
                ...     second = server.update(seen.evolve(data={"by": "two"}))
                ... except kube.errors.ConflictError as error:
                ...     print(str(error).partition("; ")[0])
                Operation cannot be fulfilled on configmaps "a": the object has been modified
                """,
            ),
            Claim(
                Words(
                    "A lease of 10 s expires on its own after 10 s", "10s 的租约，10s 之后自动过期"
                ),
                RIGHT,
                "lease",
                Words(
                    "A lease expires unless a client renews it. When it expires, both of its keys"
                    " are deleted in a single revision.",
                    "除非有人续约。绑定在它上面的两个键会一起消失。",
                ),
                """
                >>> member = etcd.Server()
                >>> lease = member.lessor.grant(7, 10, now_ms=0)
                >>> keys = [member.store.put(key, "up", lease=7) for key in ("key1", "key2")]
                >>> renewed = member.lessor.renew(7, now_ms=6_000)
                >>> [member.expire(now_ms=second * 1_000) for second in (10, 15, 17)]
                [(), (), (7,)]
                """,
            ),
            Claim(
                Words("A lease shows whether a node is alive", "通过租约检测节点是否存活"),
                CORRECTED,
                "lease",
                Words(
                    "That is the idea, but a Kubernetes node does not hold an etcd lease. Its"
                    " kubelet renews a Lease object through the API, and a controller checks when"
                    " that object was last renewed:",
                    "思路如此，但 Kubernetes 的节点用的不是 etcd 的租约。kubelet 更新的是 API 里的"
                    " Lease 对象，由控制器看它有多旧：",
                ),
                """
                >>> from k8sedu import kube
                >>> ask = ["at 1s get leases -n kube-node-lease -o name"]
                >>> kube.simulate(ask, duration="2s", etcd_members=0).where("answer")[0].detail.lines
                ('lease.coordination.k8s.io/node-1', 'lease.coordination.k8s.io/node-2', 'lease.coordination.k8s.io/node-3')
                """,
            ),
            Claim(
                Words(
                    "Renewing is cheap if many keys share a lease",
                    "多个 key 关联在同一个 lease，减小刷新开销",
                ),
                RIGHT,
                "lease",
                Words(
                    "This run counts the renewals for eight keys, first with one lease and then"
                    " with eight.",
                    "八个键的续约次数：一个租约，和八个租约。",
                ),
                """
                >>> from k8sedu.etcd.sim.experiments import keep_alive_cost
                >>> [cost.renewals for cost in keep_alive_cost(keys=8)]
                [19, 152]
                """,
            ),
        ),
    ),
    Chapter(
        Words("The write-ahead log", "WAL（Write Ahead Log）"),
        """
        >>> from k8sedu import etcd
        >>> from k8sedu.etcd.disk.schema import LogEntry, LogState
        >>> from k8sedu.etcd.disk.wal import Encoder, read
        >>> encoder = Encoder()
        >>> log = encoder.start(b"n1") + encoder.save([LogEntry(Term=1, Index=1, Data=b"put a 1")], LogState(term=1, vote=1, commit=0))
        >>> found = read([("0.wal", log)])
        """,
        (
            Claim(
                Words("The log is written before the change is made", "在执行写操作之前先写日志"),
                RIGHT,
                "wal_and_snapshot",
                Words(
                    "The entry is already on disk even though nothing has been committed yet. If"
                    " the member crashes now, it will still have the entry when it restarts.",
                    "还没有提交，条目已经在磁盘上。这时崩溃，重启后也能找回。",
                ),
                """
                >>> len(found.entries), found.hard_state.commit
                (1, 0)
                """,
            ),
            Claim(
                Words(
                    "An entry has a term, an index, a type and data",
                    "Entry：Term、Index、Type、Data",
                ),
                RIGHT,
                "wal_and_snapshot",
                Words(
                    "Here is the last entry in the log of a real etcd member.",
                    "真实 etcd 写出的日志里的最后一条。",
                ),
                """
                >>> entry = etcd.datadir.load(etcd.specimens.path("datadir")).log.entries[-1]
                >>> entry.Term, entry.Index, entry.Type, len(entry.Data)
                (4, 95, 'EntryNormal', 20)
                """,
            ),
            Claim(
                Words(
                    "After a snapshot, all earlier entries can be deleted",
                    "snapshot 之前的日志全部可以丢掉",
                ),
                CORRECTED,
                "wal_and_snapshot",
                Words(
                    "They can be, but the leader keeps some entries so that a member that was"
                    " down only briefly does not need a snapshot. This run counts the snapshots"
                    " sent when the leader keeps 0 or 100 entries:",
                    "可以丢，但领导者会留下一些：离开一会儿的成员就不需要快照。留 0 条和 100 条时，"
                    "各发送了几次快照：",
                ),
                """
                >>> def installed(kept):
                ...     clients, away = etcd.Clients(writers=4), "at 3s crash n2 until 9s"
                ...     settings = {"snapshot_count": 5, "catch_up_entries": kept, "clients": clients}
                ...     run = etcd.simulate(away, seed=3, duration="12s", **settings)
                ...     return len(run.where("snapshot_installed"))
                >>> {kept: installed(kept) for kept in (0, 100)}
                {0: 1, 100: 0}
                """,
            ),
        ),
    ),
)
