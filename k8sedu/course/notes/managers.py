"""The notes about Docker, Mesos, Swarm and Borg."""

from k8sedu.course.notes.claims import ANSWERED, CORRECTED, RIGHT, Chapter, Claim
from k8sedu.language import Words

BEFORE_KUBERNETES = (
    Chapter(
        Words("Introduction", "引言"),
        "",
        (
            Claim(
                Words("K8s: there are eight letters between K and s", "K 和 s 之间有八个字母"),
                RIGHT,
                "map",
                Words("Count them.", "数一数就知道。"),
                """
                >>> len("Kubernetes".removeprefix("K").removesuffix("s"))
                8
                """,
            ),
        ),
    ),
    Chapter(
        Words("Why resource managers", "资源管理器"),
        """
        >>> from k8sedu import docker
        >>> web, db = "docker run -d -p 8080:80 --name web nginx", "docker run -d --name db redis"
        """,
        (
            Claim(
                Words(
                    "`-p` maps a host port to a container port",
                    "`-p 宿主机端口:容器端口`",
                ),
                RIGHT,
                "one_host_many_ports",
                Words(
                    "A request to port 8080 on the host reaches port 80 in the container.",
                    "访问宿主机的 8080，就到了容器的 80。",
                ),
                """
                >>> docker.simulate([web, "outside curl 192.168.0.10:8080"]).where("delivered")[0].detail.container
                'web'
                """,
            ),
            Claim(
                Words("Containers can only talk to their host", "docker 的容器只能和宿主机通信"),
                CORRECTED,
                "one_host_many_ports",
                Words(
                    "They can also reach each other and external hosts. Only requests from outside"
                    " need a published port.",
                    "它们也能互相访问，也能访问外面的世界。只有从外面来的访问才需要发布端口。",
                ),
                """
                >>> asks = ["docker exec db curl 172.17.0.2:80", "docker exec db curl 203.0.113.9:443", "outside curl 172.17.0.3:6379"]
                >>> [step.kind for step in docker.simulate([web, db, *asks]) if step.kind in ("delivered", "dropped")]
                ['delivered', 'delivered', 'dropped']
                """,
            ),
            Claim(
                Words(
                    "With several containers on one host, ports get complicated",
                    "运行几个容器时，映射管理比较复杂",
                ),
                RIGHT,
                "one_host_many_ports",
                Words(
                    "Two peer containers cannot publish the same port on the same host.",
                    "两个 peer 不能发布同一台主机的同一个端口。",
                ),
                """
                >>> host = docker.Host()
                >>> peer = host.run("peer1", publish=["7051:7051"])
                >>> host.run("peer2", publish=["7051:7051"])
                Traceback (most recent call last):
                    ...
                k8sedu.docker.ports.PortError: Bind for 0.0.0.0:7051 failed: port is already allocated
                """,
            ),
        ),
    ),
    Chapter(
        Words("Mesos", "MESOS"),
        """
        >>> from k8sedu import mesos
        >>> from k8sedu.workload import Resources
        """,
        (
            Claim(
                Words(
                    "Apache's framework for distributed resources; Twitter left it in 2019",
                    "APACHE 分布式资源管理框架",
                ),
                RIGHT,
                "mesos_offers",
                Words(
                    "Mesos does not decide where tasks run: it offers free resources, and a"
                    " framework accepts or declines them. In Kubernetes, a single scheduler places"
                    " all Pods.",
                    "Mesos 自己不做选择：它把空闲资源作为邀约发出，由框架决定要不要。Kubernetes"
                    " 则由一个调度器替所有人选择。",
                ),
                """
                >>> master = mesos.Master({"agent1": Resources.of(cpu="4", memory="4G")})
                >>> master.register("aurora")
                >>> master.offers(now_ms=0)[0].framework
                'aurora'
                """,
            ),
        ),
    ),
    Chapter(
        Words("Docker Swarm", "Docker Swarm"),
        """
        >>> from k8sedu import swarm
        >>> classic = swarm.simulate("at 8s crash manager until 14s", seed=3, duration="16s")
        >>> web = swarm.Service("web", swarm.Spec("web:1"), replicas=6)
        >>> orders = [swarm.update("web", image="web:2", at_ms=5_000), swarm.rollback("web", at_ms=30_000)]
        >>> service = swarm.simulate_services([web], orders=orders, duration="50s")
        """,
        (
            Claim(
                Words(
                    "Swarm turns many hosts into one virtual host",
                    "将一群 Docker 宿主机变成一个单一的虚拟主机",
                ),
                RIGHT,
                "swarm",
                Words(
                    "You submit containers to a single API, and the manager distributes them"
                    " across the hosts.",
                    "一个 API 接收容器，管理者把它们分到各台主机。",
                ),
                """
                >>> sorted({step.detail.machine for step in classic.where("place")})
                ['m1', 'm2', 'm3', 'm4', 'm5', 'm6']
                """,
            ),
            Claim(
                Words(
                    "Compose works on one host, Swarm on several",
                    "Compose 在单个服务器上，Swarm 可以在多个服务器上",
                ),
                RIGHT,
                "swarm",
                Words(
                    "This run counts the hosts that a service's six replicas run on.",
                    "一个服务的六个副本，和它们所在的主机。",
                ),
                """
                >>> len({task.machine for task in service.at_ms(4_000).frame.tasks.values()})
                4
                """,
            ),
            Claim(
                Words(
                    "When Swarm is down, the containers keep running",
                    "即使 Swarm 挂掉，节点也会照常运行",
                ),
                RIGHT,
                "swarm",
                Words(
                    "During the six seconds that the manager is down, no containers are placed,"
                    " but none are lost either.",
                    "六秒没有管理者：没有新容器被安排，正在运行的一个也没丢。",
                ),
                """
                >>> away = [step.kind for step in classic if 8_000 < step.time_ms < 14_000]
                >>> away.count("place"), away.count("lost")
                (0, 0)
                """,
            ),
            Claim(
                Words("Swarm has no rolling update and no rollback", "没有滚动更新、回滚更新"),
                CORRECTED,
                "swarm",
                Words(
                    "That is true of classic Swarm. Swarm mode, which has been part of Docker"
                    " since version 1.12, has both.",
                    "那是经典 Swarm。Docker 1.12 起内置的 swarm mode 两样都有。",
                ),
                """
                >>> [step.detail.status for step in service.where("update_status")]
                ['updating', 'completed', 'rollback_started', 'rollback_completed']
                """,
            ),
        ),
    ),
    Chapter(
        Words("Borg", "Borg"),
        """
        >>> from k8sedu import borg
        >>> from k8sedu.borg.master.polling import load
        >>> from k8sedu.borg.sim.failover import failover
        >>> from k8sedu.workload import Job, Machine, Resources, Workload
        >>> small = Resources.of(cpu="10m")
        >>> jobs = [Job("large", "ann", small, tasks=3), Job("one", "bob", small, duration_ms=900)]
        >>> jobs += [Job("urgent", "eve", small, priority=200)]
        >>> run = borg.simulate(Workload.of([Machine("m1", Resources.of(cpu="8"))], jobs), duration="6s")
        """,
        (
            Claim(
                Words(
                    "Machines, a central Borgmaster, a Borglet on each machine",
                    "一系列机器、borgmaster、borglet",
                ),
                RIGHT,
                "borg",
                Words(
                    "In this run, `b1` to `b5` are replicas of the master, and `m1` is a Borglet."
                    ' The lesson\'s walkthrough "Inside the Borgmaster" introduces them one by one,'
                    " along with the scheduler and the link shards.",
                    "一次运行里做事的都有谁：`b1` 到 `b5` 是 master 的副本，`m1` 是一个 Borglet。"
                    "课程中的“Borgmaster 的内部”一节会逐个介绍它们，以及调度器和链接分片。",
                ),
                """
                >>> sorted({step.actor for step in run if step.actor})
                ['ann', 'b1', 'b2', 'b3', 'b4', 'b5', 'bob', 'borgmaster', 'eve', 'm1', 'scheduler']
                """,
            ),
            Claim(
                Words(
                    "Five replicas, one elected by Paxos; a new one needs about 10 s",
                    "5 个副本，从选举到恢复大约 10s",
                ),
                RIGHT,
                "borg",
                Words(
                    "Most of this time is spent waiting, first for the old leader to be declared"
                    " dead and then for the new one to load the state.",
                    "大部分时间在等：先等旧领导者被判定为失效，再等状态读完。",
                ),
                """
                >>> times = failover(seed=1)
                >>> round(times.silence_s + times.votes_s + times.state_s, 1)
                9.3
                """,
            ),
            Claim(
                Words(
                    "The state is kept as a checkpoint in the Paxos store",
                    "状态作为 checkpoint 存储",
                ),
                RIGHT,
                "borg",
                Words(
                    "A checkpoint is a snapshot plus all later changes, which together describe"
                    " the whole cell.",
                    "一份快照加上之后的变更；读完就有了整个单元。",
                ),
                """
                >>> checkpoint = borg.Checkpoint.of(run, at_ms=6_000)
                >>> len(checkpoint.changes), checkpoint.changes[0][:30]
                (9, '{"do":"submit","job":["large",')
                """,
            ),
            Claim(
                Words(
                    "A job waits in the pending queue until the scheduler sees it",
                    "加入 pending queue，scheduler 会扫描",
                ),
                RIGHT,
                "borg",
                Words("A job is submitted first and placed only later.", "先提交，后安排。"),
                """
                >>> [run.where(kind)[0].time_ms < run.where("place")[0].time_ms for kind in ("submit", "fetch")]
                [True, True]
                """,
            ),
            Claim(
                Words("Open: in which order does it scan?", "待解：扫描过程"),
                ANSWERED,
                "borg",
                Words(
                    "Higher priorities go first. Within a priority, users take turns so that a"
                    " large job does not block the others.",
                    "优先级高的先来。同一优先级里各个用户轮流，这样大作业不会让别人一直等。",
                ),
                """
                >>> [step.detail.task for step in run.where("place")]
                ['urgent/0', 'large/0', 'one/0', 'large/1', 'large/2']
                """,
            ),
            Claim(
                Words("First feasibility, then a score", "可行性检查，再打分"),
                RIGHT,
                "borg",
                Words(
                    "One of the three machines is too small. The scheduler chooses the feasible"
                    " machine with the better score.",
                    "三台机器，一台太小：在两台可行的机器里取得分更高的。",
                ),
                """
                >>> sizes = {"tiny": "1", "full": "2", "empty": "8"}
                >>> cell = [Machine(name, Resources.of(cpu=cpu, memory="8Gi")) for name, cpu in sizes.items()]
                >>> job = Job("web", "ann", Resources.of(cpu="2", memory="8Gi"))
                >>> borg.simulate(Workload.of(cell, [job]), duration="3s").where("place")[0].detail.machine
                'full'
                """,
            ),
            Claim(
                Words(
                    "The scheduler works on a copy and informs the master",
                    "更新本地状态拷贝，通知 master",
                ),
                RIGHT,
                "borg",
                Words(
                    "The copy can be stale, so the master may reject a decision.",
                    "所以 master 可以拒绝：拷贝可能比事实旧。",
                ),
                """
                >>> three = [Machine(f"m{n}", Resources.of(cpu="4", memory="8Gi")) for n in (1, 2, 3)]
                >>> web = Job("web", "ann", Resources.of(cpu="1", memory="1Gi"), tasks=9)
                >>> late = borg.simulate(Workload.of(three, [web]), "at 1.2s crash m1", think_ms=1_500)
                >>> late.where("reject_stale")[0].detail.why
                'm1 is down'
                """,
            ),
            Claim(
                Words(
                    "The master polls the Borglets, so it controls how often they report",
                    "Borgmaster 会主动从 Borglet 上 poll 信息",
                ),
                RIGHT,
                "borg",
                Words(
                    "The master initiates every exchange. In Kubernetes, it is the other way"
                    " around: kubelets watch the API server.",
                    "由 master 发起。Kubernetes 正好相反：kubelet 监听 API server。",
                ),
                """
                >>> {step.actor for step in run.where("poll")}
                {'b1'}
                """,
            ),
            Claim(
                Words(
                    "Link shards pass on only what has changed",
                    "link shard 只把不同的部分发送给状态机",
                ),
                RIGHT,
                "borg",
                Words(
                    "This run counts the lines per second that the master receives from 1,000"
                    " machines, first with no link shards and then with five.",
                    "1000 台机器每秒送到 master 的行数：没有 link shard，和有五个。",
                ),
                """
                >>> [load(shards=shards, machines=1_000).master_lines for shards in (0, 5)]
                [21000.0, 118.0]
                """,
            ),
            Claim(
                Words(
                    "Open: does Borg split the Borglet when there are many machines?",
                    "待解：把 borglet 分割为多个？",
                ),
                ANSWERED,
                "borg",
                Words(
                    "No, each machine has one Borglet. It is the master's work that is split: the"
                    " more link shards there are, the less each one has to do.",
                    "不会，每台机器只有一个 Borglet。被分开的是 master 的工作：link shard 越多，"
                    "每个分到的越少。",
                ),
                """
                >>> [load(shards=shards, machines=1_000).shard_lines for shards in (1, 5, 20)]
                [21000.0, 4200.0, 1050.0]
                """,
            ),
        ),
    ),
)
