"""Collect what the pictures and explanations of many experiments say, and in which states."""

import re
import traceback
import warnings
from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import cycle, islice
from pkgutil import resolve_name
from random import Random
from typing import NamedTuple

from transcripts import reading
from transcripts.reading import read_text

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.explanation import _ask_about
from k8sedu.trace.moments import end_of
from k8sedu.trace.verbs import verbs_of
from sentences.experiments import Experiment, list_players
from sentences.subject import load_subject

MAX_FRAMES = 60
MAX_NAMES = 5
MAX_SIGHTINGS = 12
"""How many different states are kept for each finished text."""


class Sighting(NamedTuple):
    """A state in which a text appears."""

    source: str
    place: str
    """The view or the explanation, and the kind of text."""
    time_us: int
    features: frozenset[str]
    """The facts and lines of this state without names and numbers, by which states are compared."""
    rows: tuple[str, ...]
    """The picture's description, or the first line of the explanation."""


@dataclass
class Collection:
    """Each text with the states in which it has appeared."""

    sightings: dict[Words, list[Sighting]] = field(default_factory=lambda: defaultdict(list))
    crashes: list[str] = field(default_factory=list)
    experiment_count: int = 0

    def add(self, texts: Iterable[Words], sighting: Sighting) -> None:
        """Note a state for these texts, unless they have appeared in an equal one."""
        for text in texts:
            known = self.sightings[text]
            is_new = all(other.features != sighting.features for other in known)
            if is_new and len(known) < MAX_SIGHTINGS:
                known.append(sighting)


def mask_numbers(text: str) -> str:
    """Return a text without its numbers and numbered names. Zero is a state of its own."""
    return re.sub(r"(?<!\S)(?!0(?!\S))\S*(\d|-\w{5}\b)\S*", "#", text)


def collect(name: str, count: int | None = None, seed: int = 0) -> Collection:
    """Play a subject's experiments, and read their pictures and explanations."""
    subject, namespace = load_subject(name)
    collection = Collection()
    rng = Random(seed)
    players = cycle(list_players(subject, namespace, seed))
    with warnings.catch_warnings(action="ignore"):
        for source, experiments in islice(players, count or subject.experiments):
            try:
                if experiment := next(experiments, None):
                    source = experiment.source  # noqa: PLW2901 - a crash names the actions, too
                    _read_experiment(collection, experiment, rng.choice(subject.views), rng)
            except Exception:
                collection.crashes.append(f"{source}\n{traceback.format_exc(-4)}")
    return collection


def _read_experiment(collection: Collection, experiment: Experiment, view, rng: Random) -> None:
    collection.experiment_count += 1
    collection.add(experiment.replies, _sight(experiment, "lab reply", experiment.start_us))
    if experiment.film:
        _read_film(collection, experiment, "lab", experiment.film, rng)
    # A view refuses a run that has nothing for it, such as one without a lease.
    with suppress(K8sEduError):
        film = experiment.run.play(view).film
        _read_film(collection, experiment, f"play({view!r})", film, rng)
        if film.lecture:
            _read_film(collection, experiment, f"play({view!r}).short()", film.lecture, rng)
    if verbs_of(experiment.run.system).explainer:
        end_us = end_of(experiment.run)
        for time_us in (rng.randint(min(experiment.start_us, end_us), end_us), end_us):
            _read_explanations(collection, experiment, time_us, rng)


def _read_film(
    collection: Collection, experiment: Experiment, place: str, film: Document, rng: Random
) -> None:
    around = _sight(experiment, f"{place} legend", film.last_us)
    collection.add(reading.list_player_texts(film), around)
    for line in film.script.lines if film.script else ():
        for outcome in line.outcomes:
            sighting = _sight(experiment, "outcome", outcome.time_us)
            collection.add([read_text(outcome.text)], sighting)
    last_step = len(film.frames) - 1
    steps = range(min(film.steps_before(experiment.start_us), last_step), last_step)
    for step in [*sorted(rng.sample(steps, min(len(steps), MAX_FRAMES))), last_step]:
        _read_frame(collection, experiment, f"{place} frame {step}", film.frames[step])


def _read_frame(collection: Collection, experiment: Experiment, place: str, frame: Frame) -> None:
    scene = frame.scene
    rows = [row.text for row in scene.description]
    facts = [read_text(fact.text).en for row in scene.description for fact in row.facts]
    sighting = _sight(experiment, place, frame.time_us, facts, [row.en for row in rows])
    texts = {
        "headline": [read_text(scene.title, frame.time_us)],
        "caption": [read_text(scene.caption, frame.time_us)],
        "label": [read_text(scene.subtitle), *reading.list_labels(frame)],
        "tooltip": reading.list_tooltips(frame),
        "row": rows,
    }
    for kind, words in texts.items():
        collection.add(words, sighting._replace(place=f"{place} {kind}"))


def _read_explanations(
    collection: Collection, experiment: Experiment, time_us: int, rng: Random
) -> None:
    run = experiment.run
    at = f"{time_us}us"
    explainer = resolve_name(verbs_of(run.system).explainer)(_ask_about(run, at))
    names = list(dict.fromkeys(explainer.list_names()))
    for name in rng.sample(names, min(len(names), MAX_NAMES)):
        explanation = run.explain(name, at=at)
        state = read_text(explanation.state)
        place = f"explain({name!r}, at={at!r})"
        entries = [(time_us, state)]
        entries += [entry[:2] for entry in (*explanation.causes, *explanation.history)]
        for entry_us, text in entries:
            sighting = _sight(experiment, f"{place} caption", entry_us, [state.en], [state.en])
            collection.add([read_text(text)], sighting)


def _sight(experiment: Experiment, place: str, time_us: int, facts=(), rows=()) -> Sighting:
    lines = [line for line in experiment.run.script if line.time_us <= time_us]
    features = {mask_numbers(fact) for fact in facts}
    features |= {f"line {line.kind} {line.outcome}" for line in lines}
    features.add(experiment.source.partition(" | ")[0])
    return Sighting(experiment.source, place, time_us, frozenset(features), tuple(rows))
