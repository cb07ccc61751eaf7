"""Name the tasks of a machine whose blocks are too narrow for a label.

The names are drawn in parentheses wherever the row has room, in the order of the blocks. A job
also gets its band if its blocks are too thin for a pattern.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

from k8sedu.language import Words, as_bilingual, join_with_commas
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.shapes import Label
from k8sedu.stage.scenes.text_metrics import widest

COMMA = as_bilingual(", ")


class Unlabeled(NamedTuple):
    """A task without a name on its block."""

    name: str
    job: str
    band: str | Words = ""


class Slot(NamedTuple):
    """Free room for one line of names."""

    x: float
    y: float
    w: float


class Entry(NamedTuple):
    """The name of a task or of a job, and the number of tasks that it stands for."""

    text: Words
    tasks: int


@lru_cache(maxsize=512)
def draw_roster(
    own: str, tasks: tuple[Unlabeled, ...], slots: tuple[Slot, ...], labels: Labels
) -> tuple[Label, ...]:
    """Write the names into the first slot that holds them all. Otherwise, count them by job and
    fill one slot after the other.
    """
    jobs: dict[str, list[Unlabeled]] = {}
    for task in tasks:
        jobs.setdefault(task.job, []).append(task)
    wordings = (_list_tasks(jobs, NO_LABELS), _list_tasks(jobs, labels))
    lines = [(slot, text) for text in wordings for slot in slots if _has_room(slot, text)][:1]
    if not lines:
        lines = _fill_slots(list(_count_by_job(jobs, labels)), slots)
    tooltip = ", ".join(task.name for task in tasks)
    return tuple(
        body_text(f"{own}/{number}", slot.x, slot.y, text, halo="paper", label=tooltip)
        for number, (slot, text) in enumerate(lines)
    )


def _mark_job(text: str, task: Unlabeled) -> Words:
    marked = join_with_commas(filter(None, (text, task.band)), as_bilingual(" · "))
    return Words(f"({marked.en})", f"({marked.zh})")


def _join_names(tasks: Sequence[Unlabeled], labels: Labels) -> str:
    return ", ".join(labels[task.name] for task in tasks)


def _list_tasks(jobs: Mapping[str, list[Unlabeled]], labels: Labels) -> Words:
    texts = (_mark_job(_join_names(tasks, labels), tasks[0]) for tasks in jobs.values())
    return join_with_commas(texts, COMMA)


def _count_by_job(jobs: Mapping[str, list[Unlabeled]], labels: Labels) -> Iterator[Entry]:
    for job, tasks in jobs.items():
        counted = f"{job} ×{len(tasks)}" if len(tasks) > 1 else job
        # The labels of a job with a long name are shortened, so they may need less room.
        text = min(counted, _join_names(tasks, labels), key=len)
        yield Entry(_mark_job(text, tasks[0]), len(tasks))


def _fill_slots(entries: list[Entry], slots: Sequence[Slot]) -> list[tuple[Slot, Words]]:
    """Return the text of each slot that is used. The last one counts the tasks that are left."""
    usable = [slot for slot in slots if _has_room(slot, "+99")]
    lines = []
    for slot in usable:
        for count in range(len(entries), -1, -1):
            texts: list[str | Words] = [entry.text for entry in entries[:count]]
            if slot is usable[-1] and entries[count:]:
                texts.append(f"+{sum(entry.tasks for entry in entries[count:])}")
            if texts and _has_room(slot, join_with_commas(texts, COMMA)):
                lines.append((slot, join_with_commas(texts, COMMA)))
                entries = entries[count:]
                break
    return lines


def _has_room(slot: Slot, text: str | Words) -> bool:
    return widest(text) <= slot.w
