"""What a message of a cell says: on its arrow, and in the caption of its step."""

from collections.abc import Sequence

from k8sedu.borg.messages import Message
from k8sedu.borg.views.sequence.lifelines import LABELS, MASTER, SCHEDULER, USER, name_borglet
from k8sedu.language import Words, join_with_and, join_with_commas, plural, say
from k8sedu.stage.sequence.film import Caption
from k8sedu.stage.sequence.label_room import CLAUSE_SEPARATOR
from k8sedu.stage.sequence.marks import Arrow
from k8sedu.trace import Step

MAX_NAMED = 3
ROLES = {
    "submit": "ink",
    "cancel": "ink",
    "update": "muted",
    "assign": "purple",
    "start": "green",
    "stop": "orange",
    "poll": "blue",
    "report": "muted",
    "forward": "orange",
}
"""Kind of message → its color."""
NO_MASTER = Words("No master answers.", "没有主控响应。")


def make_arrow(arrow_id: str, message: Message, poller: str) -> Arrow:
    """Return the mark of a message as it is once it has ended. `poller` is the shards' lifeline."""
    sender, receiver = find_ends(message, poller)
    clauses = _list_clauses(message)
    tooltip = say(
        "{s} → {r}: {t}",
        "{s} → {r}：{t}",
        s=LABELS.get(sender, sender),
        r=LABELS.get(receiver, receiver),
        t=join_with_commas(clauses, CLAUSE_SEPARATOR),
    )
    arrow = Arrow(arrow_id, sender, receiver, ROLES[message.kind], tooltip, clauses=clauses)
    return arrow._replace(fate="lost") if message.is_lost else arrow


def find_ends(message: Message, poller: str) -> tuple[str, str]:
    """Return the lifelines of a message's sender and receiver."""
    borglet = name_borglet(message.machine)
    return {
        "submit": (USER, MASTER),
        "cancel": (USER, MASTER),
        "update": (MASTER, SCHEDULER),
        "assign": (SCHEDULER, MASTER),
        "start": (MASTER, borglet),
        "stop": (MASTER, borglet),
        "poll": (poller, borglet),
        "report": (borglet, poller),
        "forward": (poller, MASTER),
    }[message.kind]


def _list_clauses(message: Message) -> tuple[Words, ...]:
    content = message.content
    match message.kind:
        case "submit":
            return (say("submit {x}", "提交 {x}", x=_name_jobs(content["jobs"])),)
        case "cancel":
            return (say("cancel {x}", "取消 {x}", x=_name_jobs(content["jobs"])),)
        case "update":
            count = content["pending"]
            tasks = plural(count, "task")
            return (say("state: {t} pending", "状态：{n} 个任务等待", t=tasks, n=count),)
        case "assign":
            choice = say("put {task} on {machine}", "把 {task} 放到 {machine}", **content)
            if victims := content["victims"]:
                return choice, say("preempt {x}", "抢占 {x}", x=_name_tasks(victims))
            return (choice,)
        case "start":
            return (say("start {task}", "启动 {task}", **content),)
        case "stop":
            return (say("stop {task}", "停止 {task}", **content),)
        case "poll":
            return (Words("poll", "轮询"),)
        case "report":
            return Words("full state", "完整状态"), count_lines(content["lines"])
    return (say("changes: {x}", "变化：{x}", x=count_lines(content["lines"])),)


def count_lines(count: int) -> Words:
    """Return the size of a report."""
    return Words(plural(count, "line"), f"{count} 行")


def _name_jobs(jobs: Sequence[str]) -> str | Words:
    return jobs[0] if len(jobs) == 1 else say("{n} jobs", "{n} 个作业", n=len(jobs))


def _name_tasks(tasks: Sequence[str]) -> str | Words:
    return tasks[0] if len(tasks) == 1 else say("{n} tasks", "{n} 个任务", n=len(tasks))


def narrate_request(message: Message) -> Caption:
    """Return the caption of a message to the master."""
    content = message.content
    if message.kind == "assign":
        templates = (
            "The scheduler proposes {machine} for {task}",
            "调度器建议把 {task} 放到 {machine}",
        )
        headline = say(*templates, **content)
        sentence = Words(
            "It has decided on its own copy of the state.", "它是根据自己缓存的状态做出决定的。"
        )
    else:
        sentence = Words(
            "A request takes effect only once it is logged.", "请求写入日志后才会生效。"
        )
        if message.kind == "submit":
            headline = say(
                "The user submits the job “{x}”", "用户提交作业 {x}", x=content["jobs"][0]
            )
        else:
            headline = say("The user cancels {x}", "用户取消 {x}", x=_name_jobs(content["jobs"]))
    return Caption(headline, NO_MASTER if message.is_lost else sentence)


def narrate_order(order: Message) -> Caption:
    """Return the caption of an order's end."""
    values = {"task": order.content["task"], "machine": order.machine}
    if order.is_lost:
        templates = "The order to start {task} is lost", "启动 {task} 的命令丢失了"
        if order.kind == "stop":
            templates = "The order to stop {task} is lost", "停止 {task} 的命令丢失了"
        reason = say("{machine} is down or cut off.", "{machine} 已宕机或失联。", **values)
        return Caption(say(*templates, **values), reason)
    templates = "The Borglet on {machine} starts {task}", "{machine} 上的 Borglet 启动 {task}"
    if order.kind == "stop":
        templates = "{machine} gets the order to stop {task}", "{machine} 收到停止 {task} 的命令"
    rule = Words("A Borglet reports only when it is polled.", "Borglet 只在被轮询时才会报告。")
    return Caption(say(*templates, **values), rule)


def narrate_polls(polls: Sequence[Message]) -> Caption:
    """Return the caption of the polls of one round."""
    templates = "The link shards poll {borglets}", "链接分片轮询 {n} 个 Borglet"
    headline = say(*templates, borglets=plural(len(polls), "Borglet"), n=len(polls))
    silent = [poll.machine for poll in polls if poll.is_lost]
    if not silent:
        return Caption(headline, Words("They ask on the master's behalf.", "它们替主控询问。"))
    names = join_with_and(silent)
    if len(silent) > MAX_NAMED:
        names = say("{n} machines", "{n} 台机器", n=len(silent))
    return Caption(headline, say("{x} cannot be reached.", "联系不上 {x}。", x=names))


def narrate_reports(reports: Sequence[Message]) -> Caption:
    """Return the caption of the answers in one round."""
    templates = "The full state comes back from {borglets}", "{n} 个 Borglet 返回完整状态"
    headline = say(*templates, borglets=plural(len(reports), "Borglet"), n=len(reports))
    sentence = Words(
        "A report has one line for the machine, and one for each task.",
        "报告中机器占一行，每个任务各占一行。",
    )
    return Caption(headline, sentence)


def narrate_changes(poll: Step) -> Caption:
    """Return what the link shards have made of the reports of a round."""
    reported = sum(shard["lines"] for shard in poll.detail.shards.values())
    templates = "The link shards forward {x} to the master", "链接分片向主控转发 {x}"
    headline = say(*templates, x=count_lines(poll.detail["lines"]))
    if not poll.detail["lines"]:
        headline = Words("The link shards have nothing to forward", "链接分片没有可转发的内容")
    templates = (
        "They have read {x}, and leave out what has not changed.",
        "它们读了 {x}，略去了没有变化的部分。",
    )
    return Caption(headline, say(*templates, x=count_lines(reported)))
