"""The checks and pictures of the assignment in which students write all of Raft."""

from collections.abc import Callable
from functools import cache
from typing import TYPE_CHECKING

from k8sedu import protocol
from k8sedu.course.reference_raft import Server
from k8sedu.homework.assignment.checking import Criterion
from k8sedu.homework.judges.pictures import Picture
from k8sedu.homework.judges.protocols import passes, search
from k8sedu.language import Words
from k8sedu.protocol.transcript import Task
from k8sedu.protocol.views.film import film as protocol_film
from k8sedu.raft.whole import stages

if TYPE_CHECKING:
    from k8sedu.stage.scenes.scene import Scene

__all__ = ["checks", "passes", "picture", "search"]

STAGES = {
    "election": Words("election", "选举"),
    "replication": Words("replication", "复制"),
    "persistence": Words("persistence", "持久化"),
    "store": Words("the store", "存储"),
}
GROUPS = {
    "small": (Words("three servers", "三台服务器"), 3),
    "large": (Words("four and five servers", "四台和五台服务器"), 1),
}
"""The label and the weight of each check of a stage."""
TITLES = {
    "election": Words("Three servers elect a leader", "三台服务器选出领导者"),
    "replication": Words("A request is committed and answered", "请求被提交并得到应答"),
    "persistence": Words("n1 crashes. What must it remember?", "n1 崩溃了。它必须记住什么？"),
    "store": Words("A client adds to x, and then reads it", "客户端先增加 x，再读取它"),
}
VARIABLES = {"election": ("current_term", "voted_for"), "replication": ("log", "commit_index")}
"""What a picture shows besides the role. In the later stages, more would reveal the answer."""


def checks(task: Callable[[str, str], Task], stage: str, group: str) -> list[Criterion]:
    """Return the check of a stage with a "small" or a "large" group. `task` is the notebook's."""
    size, weight = GROUPS[group]
    label = (f"{STAGES[stage].en}: {size.en}", f"{STAGES[stage].zh}：{size.zh}")
    call = f'judge.search(task("{stage}", "{group}"), {stage.capitalize()})'
    hint = (f"{call} animates this run", f"{call} 会用动画展示这次运行")
    return [Criterion(label, passes(task(stage, group)), hint, weight)]


def picture(stage: str) -> Picture:
    """Draw what correct servers do in a stage."""
    return Picture(_draw_stage(stage), TITLES[stage])


@cache  # it is the same for the whole class
def _draw_stage(stage: str) -> Scene:
    write = ("x", "+=", 1)
    requests = {"replication": {"c1": [write]}, "store": {"c1": [write, ("x", "?", 0)]}}
    system = stages.group(Server, stages.STAGES[stage]._replace(requests=requests.get(stage, {})))
    faults = ["at 180 crash n1"] if stage == "persistence" else []
    run = protocol.simulate(system, duration_ms=300, faults=faults)
    start_ms = 0
    if stage in requests:
        start_ms = 200  # the client's first retry after the election
        *_, last = (step for step in run.where("deliver") if step.actor == "c1")
    elif stage == "election":
        last = next(step for step in run.where("deliver") if step.detail.message_kind == "vote")
    else:
        last = run.where("crash")[0]
    variables = ("role", *VARIABLES.get(stage, ()))
    film = protocol_film(run, variables=variables, start_ms=start_ms, end_ms=last.time_us / 1000)
    return film.frames[-1].scene
