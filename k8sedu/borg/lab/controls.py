"""The menus, controls and suggested lines of the lab."""

from collections.abc import Iterator

from k8sedu.borg import faults
from k8sedu.borg.frames import frame_of, list_own_scorers
from k8sedu.borg.job_lines import NORMAL
from k8sedu.borg.scheduling.scoring import SCORERS
from k8sedu.borg.sim.plans import Draft, Plan
from k8sedu.borg.sim.users import find_normal_usage
from k8sedu.borg.views.words import scorer_words
from k8sedu.language import Words, say
from k8sedu.sim.grammar import quote
from k8sedu.stage.animation.document import Button, Choice, Control, Slider, Toggle
from k8sedu.stage.widgets.script_listing import build_menu
from k8sedu.trace import Trace

MENUS = {state: build_menu(faults.FAULTS, state) for kind in faults.FAULTS for state in kind.menus}
BANDS = (
    ("400", Words("monitoring 400", "监控 400")),
    ("200", Words("prod 200", "生产 200")),
    ("110", Words("batch 110", "批处理 110")),
    ("0", Words("best effort 0", "尽力而为 0")),
)
ORDERS = (
    ("round robin", Words("round robin", "轮转")),
    ("fifo", Words("first come", "先到先得")),
    ("blocking", Words("blocking", "队头阻塞")),
)


def find_owner(run: Trace, job: str) -> str:
    """Return the name under which a lab changes a job: for a replica of a manifest, its owner's."""
    return str(run.parameters.extras.get(job, {}).get("owner", job))


def name_owner(run: Trace, job: str) -> str:
    """Return the owner of a job as a word of a line."""
    return quote(find_owner(run, job))


def write_usage_switch(run: Trace, job: str, now_us: int) -> str:
    """Return the line that raises a job's usage to its limit, or takes it back from there."""
    changes = run.where("usage", job=find_owner(run, job))
    details = [step.detail for step in changes if step.time_us <= now_us]
    is_at_peak = details and details[-1].usage == details[-1].limit
    return f"usage {name_owner(run, job)} {NORMAL if is_at_peak else '100%'}"


def build_controls(run: Trace, draft: Draft, plan: Plan) -> Iterator[Control]:
    """Yield the controls that add lines, and those that describe the next job."""
    yield from _build_usage_slider(run, plan)
    priority = Choice("priority", Words("priority", "优先级"), BANDS, str(draft.priority))
    submit = Button("submit", Words("Submit the job", "提交作业"))
    if run.parameters.reclamation:
        yield from (_build_margin_slider(run), submit, priority)
    else:
        yield from (priority, submit)
    yield Slider(
        "cores", Words("cores per task", "每个任务的核数"), low=1, high=8, step=1, value=draft.cores
    )
    yield Slider("tasks", Words("tasks", "任务数"), low=1, high=12, step=1, value=draft.tasks)
    yield Button("kill_master", Words("Crash the master", "让主控崩溃"), is_harmful=True)
    yield Button("kill_scheduler", Words("Crash or restart the scheduler", "让调度器崩溃或重启"))
    scorers = tuple(_list_scorers(run))
    scorer = frame_of(run[-1]).more.scheduler.scorer
    yield Choice("scorer", Words("score machines by", "从现在起的打分方式"), scorers, scorer)


def _list_scorers(run: Trace) -> Iterator[tuple[str, Words]]:
    for name in SCORERS:
        yield name, Words(name.replace("_", " "), scorer_words(name).zh)
    for name in list_own_scorers(run.parameters):
        yield name, scorer_words(name)


def build_settings(run: Trace) -> Iterator[Control]:
    """Yield the controls that start the run over."""
    yield Toggle("reclamation", Words("reclamation", "资源回收"), run.parameters.reclamation)
    yield Toggle("preemption", Words("preemption", "抢占"), run.parameters.preemption)
    yield Choice("order", Words("queue", "队列"), ORDERS, run.parameters.order)


def suggest_lines(run: Trace, submission: str, plan: Plan) -> Iterator[str]:
    """Yield an example of each kind of line, with the names of the run."""
    main_job = plan.find_main_job()
    owner = name_owner(run, main_job.name if main_job else submission.split()[1])
    machine = next(iter(run.parameters.machines))
    yield f"usage {owner} 100%"
    if run.parameters.reclamation:
        yield "margin 100%"
    yield submission
    yield f"cancel {owner}"
    yield from (f"{verb} {machine}" for verb in ("crash", "restart", "isolate", "reconnect"))
    yield from ("crash master", "partition b1 b2", "heal", "scorer best_fit")


def _build_usage_slider(run: Trace, plan: Plan) -> Iterator[Slider]:
    job = plan.find_main_job()
    if job is None:
        return
    owner = find_owner(run, job.name)
    millicores = find_normal_usage(job, run.seed).cpu_millicores
    if changes := run.where("usage", job=owner):
        millicores = changes[-1].detail.usage.get("cpu", 0)
    percent = round(100 * millicores / max(job.request.cpu_millicores, 1))
    label = say("usage of {job}", "{job} 的用量", job=owner)
    yield Slider("usage", label, low=0, high=max(percent, 100), step=1, value=percent, form="{}%")


def _build_margin_slider(run: Trace) -> Slider:
    margins = [line.arguments.percent for line in run.script if line.kind == "margin"]
    percent = margins[-1] if margins else run.parameters.estimation.margin_percent
    label = Words("safety margin", "安全余量")
    return Slider(
        "margin", label, low=0, high=max(percent, 400), step=25, value=percent, form="{}%"
    )
