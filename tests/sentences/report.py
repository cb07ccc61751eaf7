"""The report of an audit: each sentence with its most different states, and what is amiss."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from transcripts.files import list_transcripts, read_outputs
from transcripts.reading import write_time

from k8sedu.language import Words
from sentences.collecting import Collection, Sighting, mask_numbers
from sentences.subject import load_subject
from sentences.templates import PACKAGE, Template, TextIndex, list_templates

FOLDER = PACKAGE.parent / "build" / "sentences"
FLAWS = {
    "a field is not filled in": r"\bNone\b(?! of)|Words\(|\{[a-z_]+\}",
    "a plural follows 1": r"(?<![\w.,=/-])(?<!of )1 (Pods|nodes|entries|servers|tasks|requests)\b",
    "a list is empty": r"\S  +[a-z]| [,.](\s|$)|(?<!\w)\(\)[,. ]",
    "a label is used as a name": r" · ",
    "the sentence is cut": r"^(?!kubectl ).*…\.?$",
}
"""What is wrong with a headline or a caption in any state → how to recognize it."""
MAX_CANDIDATES = 300
MAX_ROWS_LENGTH = 360


class Audit(NamedTuple):
    """The result of comparing a collection with the source."""

    collection: Collection
    appearances: dict[Template, list[tuple[Words, Sighting]]]
    unproduced: list[Template]
    """The sentences that neither an experiment nor a transcript has."""
    flaws: list[str]


def audit(name: str, collection: Collection) -> Audit:
    """Find each of a subject's sentences in the collection, or else in a transcript."""
    subject, _ = load_subject(name)
    pairs = defaultdict(list)
    for text in collection.sightings:
        pairs[text.en].append(text)
    collected = TextIndex(pairs)
    transcribed = TextIndex(line for path in list_transcripts() for line in read_outputs(path))
    appearances = {}
    unproduced = []
    for template in list_templates(subject.files, subject.skipped_files):
        texts = [text for english in collected.find_texts(template) for text in pairs[english]]
        if texts:
            appearances[template] = [
                (text, sighting) for text in texts for sighting in collection.sightings[text]
            ]
        elif not transcribed.find_texts(template):
            unproduced.append(template)
    return Audit(collection, appearances, unproduced, list(_list_flaws(collection)))


def _list_flaws(collection: Collection) -> Iterator[str]:
    patterns = set()
    for text, sightings in collection.sightings.items():
        spoken = [one for one in sightings if one.place.endswith(("headline", "caption"))]
        for flaw, pattern in FLAWS.items():
            if spoken and re.search(pattern, text.en) and mask_numbers(text.en) not in patterns:
                patterns.add(mask_numbers(text.en))
                yield f"{flaw}: {text.en}\n    {spoken[0].place}, {spoken[0].source}"


def choose_different(appearances: list[tuple[Words, Sighting]], count: int) -> list:
    """Return the appearance with the rarest state, and then always the one that is farthest from
    those chosen so far.
    """
    candidates = appearances[:: 1 + len(appearances) // MAX_CANDIDATES]
    frequency = Counter(feature for _, sighting in candidates for feature in sighting.features)

    def measure_rarity(candidate) -> float:
        return sum(1 / frequency[feature] for feature in sorted(candidate[1].features))

    def measure_distance(candidate) -> float:
        features = candidate[1].features
        return min(
            len(features ^ other.features) / len(features | other.features) for _, other in chosen
        )

    chosen = [max(candidates, key=measure_rarity)]
    while len(chosen) < count:
        farthest = max(candidates, key=measure_distance)
        if not measure_distance(farthest):
            break
        chosen.append(farthest)
    return chosen


def write_report(result: Audit, *, states: int = 3, file: str = "") -> str:
    """Return the report, for the sentences whose file has `file` in its path."""
    sources = {}
    sections = []
    for template, appearances in result.appearances.items():
        if re.search(file, template.file):
            sections.append(f"\n{_write_template(template)}\n    {template.zh}")
            for text, sighting in choose_different(appearances, states):
                number = sources.setdefault(sighting.source, len(sources) + 1)
                sections.append(f"  - {text.en}")
                sections.append(
                    f"    run {number}, {write_time(sighting.time_us)}, {sighting.place}"
                )
                if sighting.place.endswith("legend"):
                    break  # a button or a legend does not depend on a state
                sections.append(f"    {'; '.join(sighting.rows)[:MAX_ROWS_LENGTH]}")
    unproduced = [template for template in result.unproduced if re.search(file, template.file)]
    lines = [summarize(result), "\n# Crashes", *result.collection.crashes]
    lines += ["\n# Flawed texts", *result.flaws]
    lines += ["\n# Sentences that nothing produces", *map(_write_template, unproduced)]
    lines += ["\n# Runs", *(f"run {number}: {source}" for source, number in sources.items())]
    return "\n".join([*lines, "\n# Sentences and their states", *sections, ""])


def summarize(result: Audit) -> str:
    """Return the counts of an audit in one line."""
    return (
        f"{result.collection.experiment_count} experiments produce {len(result.appearances)}"
        f" sentences. Without a run or a transcript: {len(result.unproduced)}."
        f" Flawed texts: {len(result.flaws)}. Crashes: {len(result.collection.crashes)}."
    )


def _write_template(template: Template) -> str:
    return f"{template.file}:{template.line}: {template.en}"
