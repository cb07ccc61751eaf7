"""A task's story and solution as text in the chosen language."""

import re
import textwrap

from k8sedu.kube.practice.judge import session_of
from k8sedu.kube.practice.task import ENDPOINT, GROUPS, LEVELS, Script, Task
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.language import Words, language
from k8sedu.sim.grammar import split_time
from k8sedu.stage.widgets.sentence import format_inline_code

WIDTH = 88
SMALL = "font-size: 13px; font-weight: normal"
COLUMNS = "display: flex; flex-wrap: wrap; column-gap: 32px"
COLUMN = "flex: 1 1 45ch; max-width: 70ch"
ABOUT_ENDPOINT = Words(
    "# The endpoint is the value of --listen-client-urls in etcd's manifest.",
    "# 端点就是 etcd 清单里 --listen-client-urls 的值。",
)


def format_task_subtitle(task: Task) -> Words:
    """Return a task's group and level, and the time that it takes."""
    group = GROUPS[task.group]
    level = LEVELS[task.level]
    return Words(
        f"{group.en} · {level.en} · {task.minutes} minutes",
        f"{group.zh} · {level.zh} · {task.minutes} 分钟",
    )


def rules_of(task: Task) -> Words:
    """Return the sentence that announces the rules of a task."""
    english = ", ".join(rule.name.en for rule in task.rules)
    chinese = "；".join(rule.name.zh for rule in task.rules)
    return Words(f"Ground rules: {english}.", f"基本规则：{chinese}。")


def story_text(task: Task) -> str:
    """Return the introduction to a task for a terminal: title, story and goal."""
    story = _wrap_paragraph(task.story.in_())
    goal = _wrap_paragraph(f"→ {task.goal.in_()}")
    rules = f"\n{_wrap_paragraph(rules_of(task).in_())}\n" if task.rules else ""
    return f"\n{task.title.in_()}\n{format_task_subtitle(task).in_()}\n\n{story}\n\n{goal}\n{rules}"


def story_html(task: Task) -> str:
    """Return the introduction to a task for a notebook. In a wide window, the goal is next to the
    story, which leaves more of the screen to the cluster.
    """
    rules = f'<p style="{SMALL}">{html_of(rules_of(task))}</p>' if task.rules else ""
    story = f"<p>{html_of(task.story)}</p>"
    goal = f"<p><b>{html_of(task.goal)}</b></p>"
    subtitle = (
        f'<span style="{SMALL}; display: inline-block">{html_of(format_task_subtitle(task))}</span>'
    )
    heading = f'<h3 style="margin: 4px 0">{html_of(task.title)}&emsp;{subtitle}</h3>'
    columns = f'<div style="{COLUMN}">{story}</div><div style="{COLUMN}">{goal}</div>'
    body = f'<div style="{COLUMNS}">{columns}</div>'
    return f'<div style="padding-left: 8px">{heading}{body}{rules}</div>'


def html_of(text: Words) -> str:
    """Return a sentence as HTML, with its commands in a fixed-width font."""
    return format_inline_code(text.in_())


def solution_files(task: Task, *, seed: int) -> dict[str, str]:
    """Return the manifests that the solution uses and that are not in the student's folder."""
    if isinstance(task.solution, Script):
        return dict(task.solution.files)
    lines = session_of(task, task.solution, seed=seed)
    words = {word for line in lines for word in re.split(r"[\s=,]", line.format(SYSTEM))}
    return {name: text for name, text in task.hidden_files.items() if name in words}


def solution_commands(task: Task, *, seed: int, clock_ms: int | None = None) -> list[str]:
    """Return the commands of the solution as a student types them."""
    if isinstance(task.solution, Script):
        has_endpoint = f"={ENDPOINT}" in task.solution.commands
        comments = [ABOUT_ENDPOINT.in_()] if has_endpoint else []
        return comments + task.solution.lines
    lines = session_of(task, task.solution, seed=seed, clock_ms=clock_ms)
    return [f"kubectl {split_time(line.format(SYSTEM))[1]}" for line in lines]


def solution_text(task: Task, *, seed: int, clock_ms: int | None = None) -> str:
    """Return the manifests and commands of a good session, the tempting mistakes, and the lesson of
    the task. With the `clock_ms` of a served cluster, the commands name its objects.
    """
    files = (
        textwrap.indent(f"# {name}\n{text.rstrip()}\n", "  ")
        for name, text in solution_files(task, seed=seed).items()
    )
    command_lines = solution_commands(task, seed=seed, clock_ms=clock_ms)
    commands = (f"  {command}" for command in command_lines)
    mistakes_heading = Words("Tempting, but wrong:", "容易想到，但行不通：").in_()
    return "\n".join(
        [
            *files,
            *commands,
            "",
            mistakes_heading,
            *(f"  - {mistake.name.in_()}" for mistake in task.mistakes),
            "",
            task.lesson.in_(),
        ]
    )


def _wrap_paragraph(text: str) -> str:
    """Wrap a paragraph. Chinese text has no spaces, so the terminal wraps it."""
    return text if language() == "zh" else textwrap.fill(text, WIDTH)
