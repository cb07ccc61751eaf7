"""Runs that combine faults: pairs and triples of a lab's actions, and of a subject's lines."""

from collections import defaultdict
from collections.abc import Iterator
from itertools import cycle, product
from random import Random
from typing import NamedTuple

from transcripts.reading import collect_errors, read_text, write_time

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.stage.animation.document import Button, Choice, Document, Prompt, Range, Slider, Toggle
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.widgets.explore import Event
from k8sedu.trace import Trace
from sentences.subject import Subject

ONLY_LOOKS = {"why", "open", "follow", "walk", "routing", "scheduling", "undo"}
SETTING_SHARE = 0.3
"""The share of a lab's experiments that first change one of its sliders or switches."""


class Experiment(NamedTuple):
    """A run, and how it was made."""

    source: str
    """The expression of the lab or the run, and the controls that were used."""
    run: Trace
    start_us: int = 0
    """The time of the first action."""
    film: Document | None = None
    """The lab's own film."""
    replies: tuple[Words, ...] = ()
    """The lab's notices and errors."""


def list_actions(lab, lines, rng: Random) -> dict[str, list[dict]]:
    """Return each kind of action that a lab offers now → the fields of its possible events."""
    actions = defaultdict(list)
    scene = lab.film.frames[lab.step].scene
    for shape in walk((*scene.shapes, *scene.card)):
        for item in lab.film.menus.get(shape.menu, ()):
            kind = f"click {shape.id.partition('/')[0]} {item.name}"
            if item.name not in ONLY_LOOKS:
                actions[kind].append({"action": item.name, "shape": shape.id})
    for control in lab.film.controls:
        if isinstance(control, Prompt):
            for line in (*control.known, *lines):
                actions[f"type {line.split()[0]}"].append({"control": control.id, "value": line})
        elif control.id not in ONLY_LOOKS:
            kind = "press" if isinstance(control, Button) else "set"
            for value in _list_values(control, rng):
                actions[f"{kind} {control.id}"].append({"control": control.id, "value": value})
    return dict(actions)


def _list_values(control, rng: Random) -> list:
    match control:
        case Button():
            return [None]
        case Toggle():
            return [not control.value]
        case Choice():
            return [value for value, _ in control.options if value != control.value]
        case Slider():
            steps = rng.randint(0, round((control.high - control.low) / control.step))
            return [control.low, control.high, control.low + steps * control.step]
        case Range():
            ends = (control.low, control.high)
            return [f"{low} {high}" for low, high in product(ends, ends) if low <= high]
    return []


def play_lab(source: str, subject: Subject, namespace: dict, rng: Random) -> Iterator[Experiment]:
    """Yield experiments in a lab, with each pair of its kinds of action in a random order."""
    lab = eval(source, namespace)
    opening_step = lab.pause_step
    lab.step = len(lab.film.frames) - 1
    pairs = list(product(list_actions(lab, subject.lines, rng), repeat=2))
    rng.shuffle(pairs)
    for pair in cycle(pairs):
        lab.start_afresh()
        lab.step = rng.choice([opening_step, len(lab.film.frames) - 1])
        # The third action is any that is offered by then, which includes the repairs.
        kinds = [*pair, *[""] * rng.randint(0, 1)]
        if rng.random() < SETTING_SHARE:
            kinds.insert(0, "set ")
        yield _take_actions(lab, source, kinds, subject.lines, rng)


def _take_actions(lab, source: str, kinds: list[str], lines, rng: Random) -> Experiment:
    times_us = []
    with collect_errors(lab) as replies:
        for kind in kinds:
            actions = list_actions(lab, lines, rng)
            matching = [name for name in actions if name.startswith(kind)] or list(actions)
            fields = rng.choice(actions[rng.choice(matching)])
            times_us.append(lab.now_us)
            source += f" | {write_time(lab.now_us)} {' '.join(map(str, fields.values()))}"
            step = lab.step
            lab.act(Event(lab.now_us, step, **fields))
            replies.append(read_text(lab.film.notice))
            # The next action comes at once, at the consequence, or after everything has settled.
            last_step = len(lab.film.frames) - 1
            lab.step = rng.choice([min(step + 1, last_step), lab.pause_step, last_step])
    return Experiment(source, lab.trace, min(times_us), lab.film, tuple(replies))


def play_scripts(
    source: str, subject: Subject, namespace: dict, rng: Random
) -> Iterator[Experiment | None]:
    """Yield runs of random scripts, or None for a script that the simulation rejects."""
    while True:
        lines = rng.choices(subject.lines, k=rng.randint(2, 4))
        times_ms = [rng.randint(*subject.period_ms) for _ in lines]
        if rng.random() < 0.5:
            times_ms[1] = times_ms[0]
        timed_lines = sorted(zip(times_ms, lines, strict=True))
        script = "; ".join(f"at {time_ms}ms {line}" for time_ms, line in timed_lines)
        try:
            run = eval(source, namespace | {"script": script})
        except K8sEduError:
            yield None
        else:
            yield Experiment(f"{source} | script={script!r}", run)


def list_players(subject: Subject, namespace: dict, seed: int) -> list[tuple[str, Iterator]]:
    """Return each lab and run of a subject with its endless experiments."""
    sources = [(source, play_lab) for source in subject.labs]
    sources += [(source, play_scripts) for source in subject.runs]
    return [
        (source, play(source, subject, namespace, Random(f"{seed} {source}")))
        for source, play in sources
    ]
