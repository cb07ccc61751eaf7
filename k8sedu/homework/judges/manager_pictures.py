"""Draw the questions on resource managers, and the answers to them, as the lessons draw Borg, Mesos
and Docker.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from k8sedu import docker
from k8sedu.borg.views.cell_board import PLACING
from k8sedu.homework.judges import ports
from k8sedu.homework.judges.boards import draw_rows
from k8sedu.homework.judges.pictures import WIDTH, Picture, add_answer_rows
from k8sedu.language import Words, plural, say
from k8sedu.mesos.drf import Allocation, Vector, consumed, dominant, dominant_shares
from k8sedu.stage.scenes.scene import Scene
from k8sedu.workload.resources import GIB
from k8sedu.workload.views.decision.board import Board, Row, Section, Task, Verdict
from k8sedu.workload.views.decision.description import describe_queue
from k8sedu.workload.views.decision.queue import draw_queue_column
from k8sedu.workload.views.decision.scene import draw_cell
from k8sedu.workload.views.palette import ROLES

RESOURCES = ("cpu", "memory")
NONE = Words("none", "无")
_QUEUE_WIDTH = 240
_QUEUE_BOTTOM = 600
_QUEUE_HEADING_HEIGHT = 70
_TASK_HEIGHT = 26


# -- Borg ------------------------------------------------------------------------------------------


def cell(content: Mapping[str, Any], placement: Sequence[int | None] | None = None) -> Picture:
    """Draw a cell with its tasks in the queue, or after a valid placement."""
    tasks: dict[int | None, list[Task]] = {}
    for number, request in enumerate(content["tasks"]):
        task = Task(f"t{number}", _to_base_units(request), tag=str(request))
        tasks.setdefault(placement[number] if placement else None, []).append(task)
    rows = []
    for number, machine in enumerate(content["machines"]):
        used = [
            total - free for total, free in zip(machine["capacity"], machine["free"], strict=True)
        ]
        running = (Task("…", _to_base_units(used), "grey"), *tasks.get(number, ()))
        rows.append(_build_machine_row(f"m{number}", machine["capacity"], running))
    pending = tuple(tasks.get(None, ()))
    title = Words("Where should each task go?", "每个任务应该放在哪里？")
    if placement:
        title = Words(
            f"Your scorer leaves {plural(len(pending), 'task')} pending",
            f"你的打分函数留下 {len(pending)} 个任务在等待",
        )
    queue = (Section(Words("tasks", "任务"), "blue", pending, Words("[cores, GB]", "[核数, GB]")),)
    return Picture(
        draw_cell(Board(PLACING, RESOURCES, tuple(rows), queue=queue if pending else ())), title
    )


def _to_base_units(pair: Sequence[int]) -> tuple[int, int]:
    """Convert [cores, GB] to millicores and bytes."""
    return 1000 * pair[0], GIB * pair[1]


def _build_machine_row(name: str, capacity: Sequence[int], tasks: tuple[Task, ...]) -> Row:
    row = Row(name, _to_base_units(capacity), tasks)
    free = [capacity[0] - row.used(0) // 1000, capacity[1] - row.used(1) // GIB]
    text = Words(f"{free} of {capacity} free", f"容量 {capacity}，空闲 {free}")
    return row._replace(verdict=Verdict("dot", (text,)))


def pending_jobs(scene: Mapping[str, Any]) -> Picture:
    """Draw the tasks in the order of arrival, beside the free machine."""
    queue = Section(Words("by arrival", "按到达顺序"), "blue", tuple(_list_tasks(scene["jobs"])))
    board = Board(PLACING, ("cpu",), (Row("m0", (1000 * scene["cores"],)),), queue=(queue,))
    caption = Words(
        "Each task is labeled with its user and priority.", "每个任务旁标有用户和优先级。"
    )
    return Picture(draw_cell(board), Words("Which tasks go first?", "哪些任务排在前面？"), caption)


def _list_tasks(jobs: Sequence[Sequence[Any]]) -> Iterator[Task]:
    users = dict.fromkeys(user for _, user, _, _ in jobs)
    roles = dict(zip(users, ROLES, strict=False))
    for name, user, priority, count in jobs:
        for number in range(count):
            yield Task(f"{name}/{number}", role=roles[user], tag=f"{user} {priority}")


def draw_scan(answer: Sequence[str], jobs: Sequence[Sequence[Any]]) -> Scene:
    """Draw the queue in this order, with a color for each user."""
    task_by_name = {task.name: task for task in _list_tasks(jobs)}
    tasks = tuple(task_by_name.get(name, Task(name, role="grey")) for name in answer)
    queue = Section(Words("scan order", "扫描顺序"), "blue", tasks)
    shapes = draw_queue_column(Board(PLACING, (), (), queue=(queue,)), _QUEUE_BOTTOM).shapes
    height = _QUEUE_HEADING_HEIGHT + _TASK_HEIGHT * len(tasks)
    return Scene(
        shapes=shapes, width=_QUEUE_WIDTH, height=height, description=describe_queue((queue,))
    )


def draw_queue(
    yours: Any, right: Any, order: Sequence[str], jobs: Sequence[Sequence[Any]], title: Words
) -> str:
    """Return the queue as HTML, above both answers to a question about it."""
    scene = replace(draw_scan(order, jobs), width=WIDTH)
    return Picture(
        add_answer_rows(scene, yours, right, Words("Expected", "应为").in_()), title
    ).html()


def draw_quota(
    answer: Sequence[bool], jobs: Sequence[Sequence[Any]], grants: Mapping[str, Mapping[str, int]]
) -> Scene:
    """Draw each job in its quota, behind the jobs that were admitted to this quota before it."""
    rows = []
    admitted: dict[tuple[str, int], list[Task]] = {}
    decisions = zip(answer, jobs, strict=True)
    for number, (is_admitted, (user, priority, cores)) in enumerate(decisions, 1):
        earlier = admitted.setdefault((user, priority), [])
        job = Task(f"j{number}", (cores,), state="acting" if is_admitted else "lifted")
        grant = grants.get(user, {}).get(str(priority), 0)
        text = say(
            "{user}, priority {priority}: needs {cores}, quota {quota}",
            "{user}，优先级 {priority}：需要 {cores}，配额 {quota}",
            user=user,
            priority=priority,
            cores=cores,
            quota=grant if priority else "∞",
        )
        rows.append(
            Row(
                job.name,
                (grant,),
                (*earlier, job),
                Verdict("check" if is_admitted else "cross", (text,)),
            )
        )
        if is_admitted:
            earlier.append(job._replace(state=""))
    return draw_rows(rows, ("count",))


# -- Mesos -----------------------------------------------------------------------------------------


def ledger(scene: Mapping[str, Any]) -> Picture:
    """Draw the ledger of DRF after each user has started two tasks."""
    drawing = draw_turn(None, **scene, tasks=dict.fromkeys(scene["demands"], 2))
    return Picture(
        drawing,
        Words("Each user runs two tasks. Who is next?", "每个用户运行着两个任务，下一个轮到谁？"),
    )


def draw_turn(
    answer: str | None, capacity: Vector, demands: Mapping[str, Vector], tasks: Mapping[str, int]
) -> Scene:
    """Draw the ledger of the running tasks, followed by one more task of this user."""
    from k8sedu.mesos.views import ledger_scene

    # DRF started the tasks in the order of their user's dominant share at that moment.
    order = sorted(
        (count * dominant(capacity, demands[user])[1], user)
        for user in tasks
        for count in range(tasks[user])
    )
    counts = dict.fromkeys(demands, 0)
    steps = []
    for user in filter(None, [*(user for _, user in order), answer]):
        counts[user] += 1
        steps.append(
            Allocation(user, dominant_shares(capacity, demands, counts), consumed(demands, counts))
        )
    caption = say(
        "Turn {turn}: **{user}**",
        "第 {turn} 轮：**{user}**",
        turn=len(order) + 1,
        user=answer or NONE,
    )
    return replace(ledger_scene(capacity, demands, steps), caption=caption)


def agents(scene: Mapping[str, Any]) -> Picture:
    """Draw the three agents. The lessons' bars of dominant shares would reveal the answer."""
    title = Words("Which framework is offered a1?", "a1 会提供给哪个框架？")
    return Picture(_draw_agents(scene), title, f"launched = {scene['launched']}")


def draw_offer(
    yours: Sequence[Any], right: Sequence[str | None], scene: Mapping[str, Any], number: int
) -> str:
    """Return the agents at one of the four offers as HTML, with the shares and the refusals."""
    # The framework that gets the second offer launches a task on a1.
    launcher = right[1] if number >= 2 else None
    total = [sum(sizes) for sizes in zip(scene["agent"], *scene["running"].values(), strict=True)]
    shares = []
    for name, size in scene["running"].items():
        launched = scene["launched"] if name == launcher else (0, 0)
        dominant_share = max((size[axis] + launched[axis]) / total[axis] for axis in (0, 1))
        shares.append(f"{name} {dominant_share:.0%}")
    refusers = right[:number] if number < 3 else ()  # the last offer is six seconds later
    caption = say(
        "Dominant shares: {shares}. Refused a1 in the last 5 s: {names}.",
        "主导份额：{shares}。最近 5 秒内拒绝过 a1：{names}。",
        shares=", ".join(shares),
        names=", ".join(map(str, refusers)) or NONE,
    )
    rows = add_answer_rows(_draw_agents(scene, launcher), yours[number], right[number], "Mesos")
    return Picture(rows, say("Offer {n}", "第 {n} 次邀约", n=number + 1), caption).html()


def _draw_agents(scene: Mapping[str, Any], launcher: str | None = None) -> Scene:
    roles = dict(zip(scene["running"], ROLES, strict=False))
    tasks = (
        (Task(launcher, _to_base_units(scene["launched"]), roles[launcher]),) if launcher else ()
    )
    rows = [_build_machine_row("a1", scene["agent"], tasks)]
    for name, size in scene["running"].items():
        task = Task(name, _to_base_units(size), roles[name])
        rows.append(_build_machine_row(f"a{len(rows) + 1}", size, (task,)))
    return draw_rows(rows, RESOURCES)


# -- Docker ----------------------------------------------------------------------------------------


def host(containers: Mapping[str, Mapping[str, Any]]) -> Picture:
    """Draw the host with its containers and published ports."""
    title = Words("Three containers on one host", "一台宿主机上的三个容器")
    return Picture(_draw_host(_build_run_commands(containers), "run"), title)


def draw_start(answer: Sequence[str], containers: Sequence[Sequence[str]]) -> str:
    """Return the host as HTML, at the first container that the answer is wrong about."""
    running = ports.started(containers)
    commands = []
    for name, published in containers:
        commands.append(f"docker run {'-p' if published else ''} {published} {name}")
        if (name in answer) != (name in running):
            break
    scene = _draw_host(commands, "run", "conflict")
    return _draw_docker_verdict(scene, ", ".join(answer), ", ".join(running))


def draw_request(
    answer: str | None, containers: Mapping[str, Mapping[str, Any]], request: Sequence[Any]
) -> str:
    """Return the host as HTML, at the end of the request's path."""
    sender, address, port = request
    client = sender if sender == "outside" else f"docker exec {sender}"
    commands = [*_build_run_commands(containers), f"{client} curl {address}:{port}"]
    scene = _draw_host(commands, "delivered", "refused", "dropped")
    return _draw_docker_verdict(scene, answer, ports.who_answers(containers, request))


def _draw_docker_verdict(scene: Scene, yours: str | None, right: str | None) -> str:
    title = say(
        "Your answer: {yours}. Docker: {right}",
        "你的回答：{yours}。Docker：{right}",
        yours=yours or NONE,
        right=right or NONE,
    )
    return Picture(scene, title, scene.caption).html()


def _build_run_commands(containers: Mapping[str, Mapping[str, Any]]) -> list[str]:
    commands = []
    for name, container in containers.items():
        option = "-p {published}:{listens}" if container["published"] else "--expose {listens}"
        commands.append(f"docker run {option.format_map(container)} {name}")
    return commands


def _draw_host(commands: Sequence[str], *kinds: str) -> Scene:
    """Draw the last step of one of these kinds."""
    from k8sedu.docker.views.film import film

    frames = film(docker.simulate(commands, address=ports.HOST)).frames
    return next(frame.scene for frame in reversed(frames) if frame.kind in kinds)
