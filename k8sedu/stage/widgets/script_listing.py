"""The texts of a lab that follow from declarations and records: menus, script and program."""

from collections.abc import Iterable
from functools import lru_cache

from k8sedu.language import Words, say
from k8sedu.sim.kinds import Kind
from k8sedu.sim.outcomes import describe_reason
from k8sedu.stage.animation.document import Action
from k8sedu.stage.animation.script_panel import ListedOutcome
from k8sedu.trace.script import DONE, NO_EFFECT, REFUSED, UNKNOWN, WAITING, LineRecord

WHY = Action("why", Words("Why?", "为什么？"))
OUTCOMES = {
    DONE: Words("done", "已完成"),
    NO_EFFECT: Words("no effect", "没有效果"),
    REFUSED: Words("refused", "被拒绝"),
    WAITING: Words("waiting", "等待中"),
    UNKNOWN: Words("unknown", "结果未知"),
}
PROGRAM = """from k8sedu import {package}
from k8sedu.sim.scenario import parse

scenario = parse({text})
run = {package}.run_scenario(scenario{arguments})
run.play("{view}")
"""


def build_menu(kinds: Iterable[Kind], *states: str, has_why: bool = True) -> tuple[Action, ...]:
    """Return the menu of a thing that is in these states; see `Kind.offer`."""
    labels = {
        kind.name: kind.menus[state] for kind in kinds for state in states if state in kind.menus
    }
    actions = tuple(Action(name, label) for name, label in labels.items())
    return (*actions, WHY) if has_why else actions


@lru_cache(maxsize=2_048)  # a lab lists all its lines after each action
def list_outcomes(system: str, line: LineRecord) -> tuple[ListedOutcome, ...]:
    """Return each outcome of a line in words, with the time from which it holds."""
    outcomes = []
    for time_us, _ in line.outcomes:
        earlier_line = line.rewind_to(time_us)
        text = OUTCOMES[earlier_line.outcome]
        if earlier_line.reason:
            reason = describe_reason(system, earlier_line)
            text = say("{name}: {reason}", "{name}：{reason}", name=text, reason=reason)
        outcomes.append(ListedOutcome(time_us, earlier_line.is_futile, text))
    return tuple(outcomes)


def write_program(package: str, scenario_text: str, view: str, *, arguments: str = "") -> str:
    """Return Python code that runs a scenario and shows it. `arguments` begin with a comma."""
    # A user's key or value may contain anything.
    escaped = scenario_text.replace("\\", "\\\\").replace('"""', r"\"\"\"")
    return PROGRAM.format(
        package=package, text=f'"""\n{escaped}"""', view=view, arguments=arguments
    )
