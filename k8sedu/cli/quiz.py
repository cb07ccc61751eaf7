"""`k8sedu quiz`: write the variants of an exam and their key, for paper, Moodle and Canvas.

The seed is kept in the output folder. So a second call, for another language or more variants,
gives the same exam. No call replaces a file with other questions or answers.
"""

from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

import click

from k8sedu.cli import interruptible
from k8sedu.cli.options import OUTPUT_FOLDER, language_option, output_option
from k8sedu.cli.output import claim, note, outputs
from k8sedu.host.files import write_whole
from k8sedu.outputs.private import write_private
from k8sedu.quiz.variants import TOPICS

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


def _explain_generator(
    _context: click.Context, _option: click.Parameter, value: str | None
) -> None:
    """Name the release for a key that prints `--generator` beside its seed."""
    from k8sedu.quiz.seeds import UNNAMED_RELEASE

    if value is not None:
        raise click.UsageError(
            "there is no option --generator; if your key says --generator 2, pass only its --seed,"
            f" and if it says --generator 1, make the exam with k8sedu {UNNAMED_RELEASE}."
        )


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
@click.option("--generator", hidden=True, expose_value=False, callback=_explain_generator)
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
    output: Path,
) -> None:
    """Write variants of an exam on TOPIC, with an answer key.

    Name several topics to combine them in one exam.
    """
    from k8sedu.host import progress
    from k8sedu.outputs import kinds as output_kinds
    from k8sedu.quiz.exam import make
    from k8sedu.quiz.replacing import check_replacement
    from k8sedu.quiz.seeds import format_seed_file

    if output.suffix.lower() in {".pdf", ".xml", ".zip"} and not output.is_dir():
        raise click.UsageError(
            f"-o got the file name {output}, expected a folder; choose the format with --format."
        )
    topics = (topic, *more_topics)
    name = "+".join(topics)
    seed_file = output / f"{name}.seed"
    stored_seed = _read_stored_seed(seed_file)
    if None not in (seed, stored_seed) and seed != stored_seed:
        raise click.ClickException(
            f"{seed_file} has the seed of another exam, and is never replaced; omit --seed to repeat"
            " that exam, or choose another folder with -o"
        )
    stem = name if language == "en" else f"{name}-{language}"
    files = {
        output / f"{stem}{file.ending}": file for file in _list_files(formats or FORMATS, paper)
    }
    targets = {path: claim(path, file.kind) for path, file in files.items()}
    seed_target = claim(seed_file, output_kinds.QUIZ_SEED)
    with interruptible():
        quiz_seed = stored_seed if seed is None else seed
        quiz = make(topics, variants=variants, seed=quiz_seed)
        with progress.doing("Writing the quiz"):
            contents = {path: file.write(quiz.edition(language)) for path, file in files.items()}
    for path, content in contents.items():
        check_replacement(path, content, may_drop_variants=outputs().force)
    output.mkdir(parents=True, exist_ok=True)
    if stored_seed is None:
        write_private(seed_target, format_seed_file(quiz.seed))
    for path, content in contents.items():
        write_file = write_private if files[path].has_answers else write_whole
        write_file(targets[path], content)
        click.echo(f"{path}: {files[path].purpose}.", err=True)
    click.echo(f"{seed_file}: the seed of this quiz; keep it as secret as the key.", err=True)
    if seed is not None and abs(seed) < _MIN_SECRET_SEED:
        note(
            f"students can guess --seed {seed} and make the key; for an exam, omit --seed and use a"
            " new folder"
        )


def _read_stored_seed(path: Path) -> int | None:
    """Return the seed of an earlier call. `claim` reports any other content."""
    from k8sedu.outputs.kinds import QUIZ_SEED
    from k8sedu.quiz.seeds import parse_seed_file

    outputs().updates(path)
    if path.is_file() and QUIZ_SEED.has_form(content := path.read_bytes()):
        return parse_seed_file(content.decode(), str(path))
    return None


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
