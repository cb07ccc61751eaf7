"""The steps of a cluster manager's run, with what the record of its script says about them.

A step alone can mislead: `resume m2` records that m2 is reachable even if m2 has crashed. So views
get their steps from `add_lines`, which gives such a step up to three more details: its `line`, a
`caption`, and a short `label`.
"""

from collections.abc import Iterator
from typing import cast

from k8sedu.language import Words, as_bilingual, say
from k8sedu.sim.kinds import Kinds, fill_caption
from k8sedu.sim.outcomes import describe_outcome, name_outcome
from k8sedu.sim.vocabulary import vocabulary_of
from k8sedu.trace import Frozen, LineRecord, Step, Trace
from k8sedu.trace.script import UNKNOWN
from k8sedu.workload.placements import REPAIRS

NO_EFFECT = "no_effect"
"""The kind of a step for a line that has changed nothing."""
COMMAND = "order"
"""The kind of a step for any other line that is not one of the `FAULTS`."""
FAULTS = frozenset(
    {*REPAIRS, *REPAIRS.values(), "crash", "machine_down", "machine_up", "partition", "heal"}
    | {"manager_down", "manager_up", "master_down", "replica_down", "replica_up"}
    | {"scheduler_down", "scheduler_up", "apiserver_down", "apiserver_up"}
)
"""The kinds of steps for faults and repairs, which have captions of their own."""
DOUBLE_OUTAGES = {
    **dict.fromkeys(
        ("machine_crash", "node_crash"),
        Words("{n} crashes while it is cut off", "{n} 在失联期间崩溃"),
    ),
    **dict.fromkeys(
        ("machine_cut_off", "node_cut_off"),
        Words("{n} is cut off while it is down", "{n} 在宕机期间断网"),
    ),
    **dict.fromkeys(
        ("machine_restart", "node_restart"),
        Words("{n} restarts, but is still cut off", "{n} 重新开机，但仍然失联"),
    ),
    **dict.fromkeys(
        ("machine_reconnected", "node_back"),
        Words("{n} has a link again, but is still down", "{n} 的网络恢复，但仍然宕机"),
    ),
}
"""Kind of step → its label if the machine has a second outage, which this step does not change."""


def add_lines(run: Trace) -> list[Step]:
    """Return the steps. A line that has recorded none gets one, with the frame of the step before.

    >>> from k8sedu import borg
    >>> run = borg.simulate("at 1s resume m1", duration="2s")
    >>> [step.detail.caption.en for step in add_lines(run) if step.kind == NO_EFFECT]
    ['**“resume m1” has no effect:** m1 is not cut off.']
    """
    steps = list(run)
    insertions: list[tuple[int, Step]] = []
    for record in run.script:
        if not record.has_run:
            continue
        line = record.rewind_to(record.time_us)
        own_step = _find_own_step(run, line)
        if own_step is not None:
            steps[own_step.index] = _describe_line(run.system, line, own_step)
        elif line.outcome != UNKNOWN or _has_left_no_step(run, line):
            insertions.append((line.position, _make_step(run, line)))
        for index in line.idle_steps:
            label = say("“{x}” has nothing left to end", "“{x}”到期时已无故障可结束", x=line.text)
            steps[index] = _label_step(steps[index], label)._replace(kind=NO_EFFECT)
    for position, step in reversed(insertions):
        steps.insert(position, step)
    return list(_label_double_outages(steps))


def name_command(step: Step) -> Words:
    """Return the label of a step of the kind `COMMAND` or `NO_EFFECT`."""
    if "label" in step.detail:
        return Words(*step.detail.label)
    # Without a record, only the step itself says what became of its command.
    if step.detail.problem:
        return say("“{x}” is refused", "“{x}”被拒绝", x=step.detail.order)
    return as_bilingual(step.detail.order)


def _find_own_step(run: Trace, line: LineRecord) -> Step | None:
    """Return the step that stands for a line itself, rather than for what it does to a task."""
    own_kinds = {COMMAND, line.kind, *FAULTS}
    step = run[line.steps[0]] if line.steps else None
    return step if step and step.kind in own_kinds and step.time_us == line.time_us else None


def _has_left_no_step(run: Trace, line: LineRecord) -> bool:
    """Return whether a line whose outcome is unknown can have caused none of the steps."""
    machines = run.parameters.get("machines", {}).keys() & line.targets
    for step in run.between(line.time_us, line.time_us + 1):
        if step.kind == COMMAND or not machines or step.actor in machines:
            return False
    return not line.steps and line.time_us < run.duration_us


def _make_step(run: Trace, line: LineRecord) -> Step:
    step = run[max(line.position - 1, 0)]._replace(
        time_us=line.time_us, kind="", actor=_name_target(line), detail=Frozen(line=line)
    )
    if line.outcome != UNKNOWN:
        return _describe_line(run.system, line, step)
    label = say("“{x}” has no recorded effect", "“{x}”没有留下任何记录", x=line.text)
    return _label_step(step, label)._replace(kind=NO_EFFECT)


def _describe_line(system: str, line: LineRecord, step: Step) -> Step:
    step = step._replace(detail=step.detail.evolve(line=line))
    if line.outcome == UNKNOWN:
        return step
    # A command with a problem is not futile if it tries again, but so far it has done nothing.
    if line.is_futile or step.detail.get("problem"):
        caption = describe_outcome(system, line)
        return _label_step(step, name_outcome(line), caption)._replace(kind=NO_EFFECT)
    if step.kind == "partition" and line.reason == "no_links":
        return step._replace(kind="heal")  # it replaces the earlier partition with none
    kind = cast("Kinds", vocabulary_of(system)).kinds.get(line.kind)
    if step.kind in FAULTS:
        return step
    if kind is None:
        # A later release can have lines that this one does not know.
        return _label_step(step, as_bilingual(line.text))._replace(kind=COMMAND)
    effect = fill_caption(kind.caption, _name_target(line), line.arguments)
    templates = "**An administrator runs {line}:** {effect}.", "**有人操作：{line}。** {effect}。"
    label = as_bilingual(line.text)
    if step.kind != COMMAND:
        templates = "**The script runs {line}:** {effect}.", "**脚本执行 {line}：** {effect}。"
        label = effect
    caption = say(*templates, line=line.text, effect=effect)
    if any(kind.explanation):
        caption = kind.explain(_name_target(line), line.arguments)
    return _label_step(step, label, caption)._replace(kind=COMMAND)


def _name_target(line: LineRecord) -> str:
    return line.targets[0] if line.targets else ""


def _label_step(step: Step, label: Words, caption: Words | None = None) -> Step:
    caption = caption or say("**{x}.**", "**{x}。**", x=label)
    return step._replace(detail=step.detail.evolve(label=label, caption=caption))


def _label_double_outages(steps: list[Step]) -> Iterator[Step]:
    missing_repairs: dict[str, set[str]] = {}
    for step in steps:
        if step.kind not in DOUBLE_OUTAGES:
            yield step
            continue
        repairs = missing_repairs.setdefault(step.actor, set())
        repairs.discard(REPAIRS.get(step.kind, step.kind))
        label = say(*DOUBLE_OUTAGES[step.kind], n=step.actor)
        caption = say("**{x}.** It still cannot be reached.", "**{x}。** 它仍然联系不上。", x=label)
        yield _label_step(step, label, caption) if repairs else step
        if step.kind in REPAIRS:
            repairs.add(REPAIRS[step.kind])
