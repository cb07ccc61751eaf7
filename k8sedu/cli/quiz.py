"""`k8sedu quiz`: write the variants of an exam and their key, for paper, Moodle and Canvas.

The seed is kept in the output folder. So a second call, for another language or more variants,
gives the same exam, and does not replace the key of sheets that are already printed.

A *generator* is a version of the algorithm that draws variants from a seed. The seed file holds
`SEED`, or `SEED --generator N` if the seed's length does not imply the generator.
"""

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

import click

from k8sedu.cli import interruptible
from k8sedu.cli.options import OUTPUT_FOLDER, language_option, output_option
from k8sedu.cli.output import claim, note, outputs
from k8sedu.host.files import write_whole
from k8sedu.language import plural
from k8sedu.quiz.variants import CURRENT, LEGACY, TOPICS

if TYPE_CHECKING:
    from k8sedu.outputs.kinds import Kind
    from k8sedu.quiz.edition import Edition

FORMATS = ("pdf", "moodle", "qti")
_MIN_SECRET_SEED = 10**9
"""Students could find a smaller seed by trying."""


class File(NamedTuple):
    """A file to write: the end of its name, and what it is for."""

    ending: str
    kind: Kind
    write: Callable[[Edition], bytes]
    purpose: str
    has_answers: bool = True


@click.command(epilog=f"Topics: {', '.join(TOPICS)}.")
@click.argument("topic", metavar="TOPIC", type=click.Choice(TOPICS))
@click.argument("more_topics", metavar="[TOPIC]...", type=click.Choice(TOPICS), nargs=-1)
@click.option(
    "--variants",
    type=click.IntRange(min=1),
    default=20,
    show_default=True,
    help="Number of variants.",
)
@click.option(
    "--format",
    "formats",
    type=click.Choice(FORMATS, case_sensitive=False),
    multiple=True,
    help="Write only this format; may be repeated. pdf includes the key; qti is for Canvas.",
)
@language_option("Language of the questions and the key.", default="en")
@click.option(
    "--paper",
    type=click.Choice(("a4", "letter"), case_sensitive=False),
    default="a4",
    show_default=True,
    help="Paper size of the PDF files.",
)
@click.option(
    "--seed",
    type=int,
    help="The same seed gives the same quiz, so keep it secret. By default, a random seed that is"
    " stored in the output folder and used again.",
)
@click.option(
    "--generator",
    type=click.IntRange(LEGACY, CURRENT),
    help="How variants are drawn. Choose 1 to repeat an older quiz from your own seed.",
)
@output_option(OUTPUT_FOLDER, "Folder for the files.", default="quiz")
def command(
    *,
    topic: str,
    more_topics: tuple[str, ...],
    variants: int,
    formats: tuple[str, ...],
    language: str,
    paper: str,
    seed: int | None,
    generator: int | None,
    output: Path,
) -> None:
    """Write variants of an exam on TOPIC, with an answer key.

    Name several topics to combine them in one exam.
    """
    from k8sedu.host import progress
    from k8sedu.outputs import kinds as output_kinds
    from k8sedu.quiz.exam import SEEDS, make

    if output.suffix.lower() in {".pdf", ".xml", ".zip"} and not output.is_dir():
        raise click.UsageError(
            f"-o got the file name {output}, expected a folder; choose the format with --format."
        )
    topics = (topic, *more_topics)
    name = "+".join(topics)
    seed_file = output / f"{name}.seed"
    stored_seed, stored_generator = _read_stored_seed(seed_file)
    if generator is None and seed in (None, stored_seed):
        # The stored seed gives the same quiz only with the stored generator.
        generator = stored_generator
    stem = name if language == "en" else f"{name}-{language}"
    files = {
        output / f"{stem}{file.ending}": file for file in _list_files(formats or FORMATS, paper)
    }
    targets = {path: claim(path, file.kind) for path, file in files.items()}
    seed_target = claim(seed_file, output_kinds.QUIZ_SEED)
    _check_variant_count(files, variants)
    with interruptible():
        quiz_seed = stored_seed if seed is None else seed
        quiz = make(topics, variants=variants, seed=quiz_seed, generator=generator)
        with progress.doing("Writing the quiz"):
            contents = {path: file.write(quiz.edition(language)) for path, file in files.items()}
    output.mkdir(parents=True, exist_ok=True)
    if stored_seed is not None and (stored_seed, stored_generator) != (quiz.seed, quiz.generator):
        options = f"--generator {stored_generator} --seed {stored_seed}"
        note(f"{output} had another quiz on {name}; {options} makes that one again")
    is_implied = quiz.generator == _implied_generator(quiz.seed)
    suffix = "" if is_implied else f" --generator {quiz.generator}"
    write_whole(seed_target, f"{quiz.seed}{suffix}\n", private=True)
    for path, content in contents.items():
        write_whole(targets[path], content, private=files[path].has_answers)
        click.echo(f"{path}: {files[path].purpose}.", err=True)
    click.echo(f"{seed_file}: the seed of this quiz; keep it as secret as the key.", err=True)
    if quiz.generator == LEGACY:
        note("these variants of 0.4.0 are easier to guess; for a new exam, use a new folder")
    elif generator is None and quiz.seed not in SEEDS:
        # `SEEDS` is the range of random seeds, so this one is the user's own.
        note(f"to repeat a quiz that 0.4.0 made from this seed, add --generator {LEGACY}")
    if seed is not None and abs(seed) < _MIN_SECRET_SEED:
        note(
            f"students can guess --seed {seed} and make the key; for an exam, omit --seed and use a"
            " new folder"
        )


def _check_variant_count(paths: Iterable[Path], variants: int) -> None:
    """Refuse to replace a file with more variants, because their sheets may be printed."""
    from k8sedu.quiz.coverage import count_variants

    if outputs().force:
        return
    counts = {path: count_variants(path) for path in paths}
    largest = max(counts, key=lambda path: counts[path] or 0)
    if (max_count := counts[largest] or 0) > variants:
        raise click.ClickException(
            f"{largest} has {plural(max_count, 'variant')}, but the new quiz has only {variants};"
            f" use --variants {max_count} or another folder, or replace it with --force"
        )
    for path, count in counts.items():
        if count is None:
            raise click.ClickException(
                f"{path} may have more variants than the new quiz; use another folder, or replace"
                " it with --force"
            )


def _implied_generator(seed: int) -> int:
    """Return the generator of a seed file that names none, like every seed file of 0.4.0."""
    from k8sedu.quiz.exam import SEEDS

    return CURRENT if seed in SEEDS else LEGACY


def _read_stored_seed(path: Path) -> tuple[int | None, int | None]:
    """Return the seed and generator of an earlier call. `claim` reports any other content."""
    from k8sedu.outputs.kinds import QUIZ_SEED

    outputs().updates(path)
    if path.is_file() and QUIZ_SEED.has_form(content := path.read_bytes()):
        seed, _, generator = content.partition(b"--generator")
        return int(seed), int(generator or _implied_generator(int(seed)))
    return None, None


def _list_files(formats: tuple[str, ...], paper: str) -> Iterator[File]:
    from k8sedu.outputs.kinds import MOODLE_QUIZ, QTI_QUIZ, QUIZ_PDF
    from k8sedu.quiz import moodle, qti, sheets

    if "pdf" in formats:
        yield File(
            ".pdf",
            QUIZ_PDF,
            partial(sheets.write, paper=paper),
            "the students' sheets",
            has_answers=False,
        )
        yield File("-key.pdf", QUIZ_PDF, partial(sheets.write_key, paper=paper), "the answer key")
    if "moodle" in formats:
        yield File("-moodle.xml", MOODLE_QUIZ, moodle.write, "import it into Moodle as Moodle XML")
    if "qti" in formats:
        yield File("-qti.zip", QTI_QUIZ, qti.write, "import it into Canvas as a QTI .zip file")
