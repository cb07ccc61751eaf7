"""The checks of the homework on resource managers: cells for its scorer, and generated inputs for
its other functions.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import cache, partial
from random import Random
from typing import Any

from k8sedu.homework.assignment.judging import Judge, any_order
from k8sedu.homework.judges import manager_pictures as pictures
from k8sedu.homework.judges.among import among
from k8sedu.homework.judges.examiner import Arguments, Exam, Rule
from k8sedu.homework.judges.managers import (
    Cell,
    admitted,
    cores_and_gigabytes,
    enough,
    fills,
    first_looks,
    large_after_small,
    next_turn,
    offered,
    scan,
    two_shapes,
    waiting,
    whole_cell,
)
from k8sedu.homework.judges.pictures import Illustrated, draw_beside
from k8sedu.homework.judges.ports import HOST, NAMES, started, who_answers
from k8sedu.language import say
from k8sedu.mesos.drf import Vector, consumed, dominant_shares

USERS = ("ann", "bob", "eve")
KNOWN_SEED = 54
_WHOLE_CELL_MACHINES = 12


def _generate_small_cell(random: Random, topic: str) -> Arguments:
    return _build_topic_cell(topic, cores=random.choice((16, 32, 64)))


def _build_topic_cell(topic: str, *, cores: int) -> Arguments:
    if topic == "large":
        return (large_after_small(cores=cores, machines=4, halves=4),)
    cell = two_shapes(cores=cores) if topic == "shapes" else cores_and_gigabytes(cores=cores)
    # The wrong machine comes first, and a last task punishes any use of the empty one.
    machines = cell["machines"] if topic == "shapes" else cell["machines"][::-1]
    capacity = machines[0]["capacity"]
    return (
        {
            "machines": [*machines, {"capacity": capacity, "free": list(capacity)}],
            "tasks": [*cell["tasks"], list(capacity)],
        },
    )


def _build_fill_judge(cell: Cell) -> Judge:
    is_small = len(cell["machines"]) < _WHOLE_CELL_MACHINES
    return fills(cell, at_least=len(cell["tasks"]) if is_small else enough(cell))


def _is_cell_about(topics: Sequence[str], cell: Cell) -> bool:
    """Return True for the small cell of one of these topics. A whole cell needs every rule."""
    cores = cell["machines"][0]["capacity"][0]
    is_whole = len(cell["machines"]) >= _WHOLE_CELL_MACHINES
    return is_whole or any(_build_topic_cell(topic, cores=cores) == (cell,) for topic in topics)


PLACE = Exam(
    _build_fill_judge,
    {
        "large": Rule(
            ("large tasks find empty machines", "大任务能找到空机器"),
            partial(_generate_small_cell, topic="large"),
            ("fill the machines that already run tasks", "先填已经有任务的机器"),
            weight=3,
            exercises=partial(_is_cell_about, ["large", "units"]),  # spreading fails both cells
        ),
        "shapes": Rule(
            ("no resources are stranded", "没有资源搁浅"),
            partial(_generate_small_cell, topic="shapes"),
            ("no task can use memory without cores", "没有核的内存对谁都没用"),
            weight=3,
            exercises=partial(_is_cell_about, ["shapes"]),
        ),
        "units": Rule(
            ("a machine's last core is used", "机器的最后一个核也能用上"),
            partial(_generate_small_cell, topic="units"),
            (
                "compare shares of the capacity, and do not avoid a machine for an imbalance that it"
                " already had",
                "比较占容量的份额；不要因为一台机器原本就不均衡而避开它",
            ),
            weight=3,
            exercises=partial(_is_cell_about, ["units"]),
        ),
        "whole": Rule(
            ("the cell that you know is filled well", "已知的单元装得好"),
            lambda _: (whole_cell(seed=KNOWN_SEED),),
            (
                "pack tightly, but keep free cores and memory in proportion",
                "装得紧一些，同时让空闲的核与内存成比例",
            ),
            weight=3,
            exercises=partial(_is_cell_about, []),
        ),
    },
    lambda yours, cell: _build_fill_judge(cell).picture(yours),
    count=1,
)
"""Many scorers are right, so the model judges the placement and not the scores."""


def _generate_users(random: Random) -> Arguments:
    # Powers of two keep equal shares equal, however an answer divides its floats.
    capacity = {"cpu": random.choice((8, 16, 32)), "gb": random.choice((16, 32, 64))}
    users = random.sample(USERS, random.randint(2, 3))
    demands = {user: {"cpu": random.randint(1, 4), "gb": random.randint(1, 8)} for user in users}
    return capacity, demands, {user: random.randint(0, 3) for user in users}


def _is_turn_about(
    topic: str, capacity: Vector, demands: Mapping[str, Vector], tasks: Mapping[str, int]
) -> bool:
    free = {name: capacity[name] - used for name, used in consumed(demands, tasks).items()}
    if min(free.values()) < 0:
        return False
    if any(demand[name] >= free[name] for demand in demands.values() for name in free):
        return topic == "full"
    lowest, second, *_ = sorted(dominant_shares(capacity, demands, tasks).values())
    if lowest == second:
        return topic == "tie"
    # Almost any measure agrees with DRF about a user who is far behind.
    return topic == "share" and 3 * lowest >= 2 * second


NEXT_TURN = Exam(
    next_turn,
    {
        "share": Rule(
            ("the lowest dominant share", "最低的主导份额"),
            _generate_users,
            (
                "take the largest share that a user's running tasks hold",
                "看用户正在运行的任务占比最大的资源",
            ),
            weight=4,
            applies=partial(_is_turn_about, "share"),
        ),
        "tie": Rule(
            ("equal shares", "份额相同"),
            _generate_users,
            ("the alphabet decides", "按字母顺序"),
            applies=partial(_is_turn_about, "tie"),
            exercises=partial(_is_turn_about, "tie"),
        ),
        "full": Rule(
            ("the cluster is almost full", "集群快满了"),
            _generate_users,
            (
                "a task needs room in every resource, and may use all that is left",
                "每种资源都要放得下，剩下的可以全部用掉",
            ),
            weight=2,
            applies=partial(_is_turn_about, "full"),
            exercises=partial(_is_turn_about, "full"),
        ),
    },
    draw_beside(next_turn, pictures.draw_turn),
    count=24,
)


def _generate_queue(users: Sequence[str], priorities: Sequence[int], random: Random) -> Arguments:
    count = min(len(users), len(priorities))
    jobs = zip(
        random.sample(NAMES, count),
        random.sample(users, count),
        random.sample(priorities, count),
        strict=True,
    )
    # Eleven tasks show whether an answer sorts their names as text.
    return ([[*job, random.choices((1, 2, 3, 11), weights=(6, 6, 4, 1))[0]] for job in jobs],)


def _has_shared_priority(jobs: Sequence[Sequence[Any]]) -> bool:
    """Return whether two users have jobs of the same priority."""
    priorities = {priority for _, _, priority, _ in jobs}
    user_queues = {(user, priority) for _, user, priority, _ in jobs}
    return len(priorities) < len(user_queues)


SCAN = Exam(
    scan,
    {
        "priority": Rule(
            ("high priority first", "高优先级在先"),
            partial(_generate_queue, USERS, (0, 50, 200)),
            ("there are no turns between priorities", "优先级之间不轮流"),
            exercises=lambda jobs: len({priority for _, _, priority, _ in jobs}) > 1,
        ),
        "turns": Rule(
            ("users take turns", "用户轮流"),
            partial(_generate_queue, USERS, (200,) * 3),
            ("one task of each user in every round; who begins?", "每轮每人一个任务；谁先开始？"),
            weight=2,
            exercises=_has_shared_priority,
        ),
        "jobs": Rule(
            ("a user has several jobs", "一个用户有多个作业"),
            partial(_generate_queue, USERS[:2] * 3, (100, 100, 200, 200, 200)),
            ("each user has one line at each priority", "每个用户在每个优先级上排一条队"),
            weight=2,
            exercises=lambda jobs: len({user for _, user, _, _ in jobs}) < len(jobs),
        ),
    },
    draw_beside(scan, pictures.draw_scan),
)


def _generate_submissions(
    users: Sequence[str], priorities: Sequence[int], random: Random
) -> Arguments:
    grants = {
        user: {str(level): random.randint(2, 6) for level in priorities if level in (100, 200)}
        for user in users
        if user != "eve"
    }
    jobs = [
        [random.choice(users), random.choice(priorities), random.randint(1, 4)] for _ in range(5)
    ]
    return jobs, grants


ADMITTED = Exam(
    admitted,
    {
        "one": Rule(
            ("jobs use up a quota", "作业消耗配额"),
            partial(_generate_submissions, ["ann"], [200]),
            (
                "only admitted jobs count, and they may use all of it",
                "只有接纳的作业才算，配额可以用完",
            ),
        ),
        "own": Rule(
            ("a quota for each user and priority", "每个用户、每个优先级各有配额"),
            partial(_generate_submissions, ["ann", "bob"], [100, 200]),
            ("keep a separate sum for each", "分别累计"),
            exercises=lambda jobs, _: len({(user, priority) for user, priority, _ in jobs}) > 1,
        ),
        "none": Rule(
            ("jobs without a grant", "没有配额的作业"),
            partial(_generate_submissions, ["ann", "eve"], [0, 1, 200, 300]),
            ("only priority 0 needs no quota", "只有优先级 0 不需要配额"),
            exercises=lambda jobs, grants: any(
                str(priority) not in grants.get(user, {}) for user, priority, _ in jobs
            ),
        ),
    },
    draw_beside(admitted, pictures.draw_quota),
)


def _generate_containers(addresses: Sequence[str], random: Random) -> Arguments:
    ports = ("80:80", "8080:80", "8080:90")
    options = ["", *(address + port for address in addresses for port in ports)]
    return ([[name, random.choice(options)] for name in random.sample(NAMES, 5)],)


STARTED = Exam(
    started,
    {
        "ports": Rule(
            ("a host port can be used only once", "宿主机的每个端口只能用一次"),
            partial(_generate_containers, [""]),
            (
                "the host port is the number before the last colon",
                "宿主机端口是最后一个冒号前面的数字",
            ),
        ),
        "addresses": Rule(
            ("the host has several addresses", "宿主机有好几个地址"),
            partial(_generate_containers, ["", "0.0.0.0:", "127.0.0.1:", f"{HOST}:"]),
            ("which addresses does each running container hold?", "正在运行的容器各占用哪些地址？"),
            weight=2,
            exercises=lambda containers: any("." in option for _, option in containers),
        ),
    },
    pictures.draw_start,
    count=24,
)


def _generate_request(
    addresses: Sequence[str], random: Random, *, is_outside: bool = False
) -> Arguments:
    names = random.sample(NAMES, 2)
    published = random.sample((None, 80, 8080), 2)
    containers = {
        name: {
            "address": f"172.17.0.{index + 2}",
            "listens": random.choice((80, 3000)),
            "published": published[index],
        }
        for index, name in enumerate(names)
    }
    sender = "outside" if is_outside else random.choice(names)
    return containers, [sender, random.choice(addresses), random.choice((80, 80, 3000, 8080))]


# A request is [sender, address, port].
WHO_ANSWERS = Exam(
    who_answers,
    {
        "outside": Rule(
            ("requests from another machine", "来自别的机器的请求"),
            partial(_generate_request, [HOST, HOST, "172.17.0.2", "127.0.0.1"], is_outside=True),
            ("it reaches only the published ports of the host", "它只能访问宿主机上发布的端口"),
            weight=2,
            exercises=lambda _, request: request[0] == "outside",
        ),
        "bridge": Rule(
            ("requests from a container", "来自容器的请求"),
            partial(_generate_request, [HOST, "172.17.0.2", "172.17.0.3", "172.17.0.4"]),
            ("a published port belongs to the host's address only", "发布的端口只属于宿主机的地址"),
            weight=2,
            exercises=lambda _, request: request[0] != "outside",
        ),
        "itself": Rule(
            ("127.0.0.1 in a container", "容器里的 127.0.0.1"),
            partial(_generate_request, ["127.0.0.1"]),
            ("on which port does the sender itself listen?", "发送者自己监听哪个端口？"),
            exercises=lambda _, request: request[0] != "outside" and request[1] == "127.0.0.1",
        ),
    },
    pictures.draw_request,
    shrink=lambda *_: iter(()),  # two containers are already the smallest host
    count=32,
)


def offer_judge(scene: Mapping[str, Any], number: int) -> Judge:
    """Return the judge of one of the four offers, which are counted from 0."""
    expected = offered(**scene)
    return Illustrated(
        among(number, expected[number]),
        lambda yours: pictures.draw_offer(yours, expected, scene, number),
    )


def looks_judge(scene: Mapping[str, Any], *, has_turns: bool) -> Judge:
    """Return the judge of the number of tasks before the second job."""
    jobs = scene["jobs"]
    name, user, *_ = jobs[1]
    ahead_without_turns, ahead_with_turns = first_looks(jobs, user)
    expected = ahead_with_turns if has_turns else ahead_without_turns
    # If all jobs belong to one user, there are no turns.
    single_user_jobs = [[job, user, priority, tasks] for job, _, priority, tasks in jobs]
    order = scan(jobs if has_turns else single_user_jobs)
    title = say("How many tasks are ahead of {job}/0?", "{job}/0 前面有几个任务？", job=name)
    return Illustrated(
        expected, lambda yours: pictures.draw_queue(yours, expected, order, jobs, title)
    )


def waiting_judge(scene: Mapping[str, Any]) -> Judge:
    """Return the judge of the tasks that wait after one pass."""
    jobs = scene["jobs"]
    expected = waiting(jobs, cores=scene["cores"])
    title = say(
        "The first {n} tasks fit. Which ones wait?",
        "前 {n} 个任务放得下，哪些要等？",
        n=scene["cores"],
    )
    return Illustrated(
        any_order(expected),
        lambda yours: pictures.draw_queue(yours, expected, scan(jobs), jobs, title),
    )


SCAN_NEWEST_FIRST = replace(SCAN, model=lambda jobs: scan(jobs[::-1]), draw=None)
"""A rule of `k8sedu homework vary`."""


@cache
def started_on(address: str) -> Exam:
    """Return the variant in which Docker publishes ports on this address by default."""

    def model(containers: Sequence[Sequence[str]]) -> list[str]:
        return started(
            [
                [name, f"{address}:{port}" if port.count(":") == 1 else port]
                for name, port in containers
            ]
        )

    return replace(STARTED, model=model, draw=None)
