"""Make a quiz, and save it for paper, Moodle or Canvas.

k8sedu is public, so a fixed default seed would give every student the lecturer's key. Without a
seed, a quiz therefore gets a new one that cannot be guessed.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from itertools import islice
from numbers import Integral
from pathlib import Path

from k8sedu import limits
from k8sedu.host import progress
from k8sedu.host.files import write_whole
from k8sedu.language import Words, check_language_code, plural
from k8sedu.language import language as chosen_language
from k8sedu.outputs.private import write_private
from k8sedu.quiz import moodle, qti, sheets
from k8sedu.quiz.edition import Edition
from k8sedu.quiz.model import QuizError, Topic, Variant
from k8sedu.quiz.replacing import check_replacement
from k8sedu.quiz.seeds import check_seed, new_seed
from k8sedu.quiz.variants import combine_topics, topic_named, variants_of
from k8sedu.stage.rendering.fonts import explain_missing, unlisted_letters


@dataclass(frozen=True, slots=True, repr=False)
class Quiz:
    """The variants of an exam, and the seed that makes them again."""

    topic: Topic
    variants: tuple[Variant, ...]
    seed: int

    def __repr__(self) -> str:
        """Leave out the seed and the answers, because a notebook may be on the projector."""
        return f"<Quiz on {self.topic.name}, {plural(len(self.variants), 'variant')}>"

    def edition(self, language: str | None = None) -> Edition:
        """Return the quiz in one language; by default, in the chosen one.

        Raises:
            QuizError: no font for the language is installed.
        """
        code = chosen_language() if language is None else check_language_code(language)
        if missing := unlisted_letters(self.topic.title.in_(code)):
            raise QuizError(explain_missing(missing))
        return Edition(self.topic, self.variants, self.seed, language=code)

    def save(self, path: str | Path, *, language: str | None = None, paper: str = "a4") -> Path:
        """Write what the suffix says, and return the path: `.pdf` for the students' sheets, `.xml`
        for Moodle, `.zip` for Canvas (QTI 1.2). `paper` is "a4" or "letter".

        Raises:
            QuizError: the suffix or the paper is unknown, or the file holds another exam.
        """
        path = Path(path)
        edition = self.edition(language)
        match path.suffix.lower():
            case ".pdf":
                content = sheets.write(edition, paper)
            case ".xml":
                content = moodle.write(edition)
            case ".zip":
                content = qti.write(edition)
            case _:
                raise QuizError(
                    f"cannot save a quiz as {path.name!r}, expected .pdf (paper), .xml (Moodle) or"
                    " .zip (Canvas)"
                )
        check_replacement(path, content)
        # The files for Moodle and Canvas contain the answers.
        write_file = write_whole if path.suffix.lower() == ".pdf" else write_private
        write_file(path, content)
        return path

    def save_key(self, path: str | Path, *, language: str | None = None, paper: str = "a4") -> Path:
        """Write the answer key with its reasons as a PDF, and return the path.

        Raises:
            QuizError: the suffix is not `.pdf`, the paper is unknown, or the file holds another
                exam.
        """
        path = Path(path)
        if path.suffix.lower() != ".pdf":
            raise QuizError(f"cannot save an answer key as {path.name!r}, expected .pdf")
        content = sheets.write_key(self.edition(language), paper)
        check_replacement(path, content)
        write_private(path, content)
        return path


def make(
    topic: str | Topic | Iterable[str | Topic],
    *,
    variants: int = 20,
    seed: int | None = None,
) -> Quiz:
    """Return different variants of an exam on a topic, or on a list of topics.

    The same seed gives the same variants.

    >>> quiz = make("rollouts", variants=4, seed=1)
    >>> quiz
    <Quiz on rollouts, 4 variants>
    >>> sorted(variant.questions[0].letter for variant in quiz.variants)
    ['A', 'B', 'C', 'D']

    Raises:
        QuizError: a topic is unknown or repeated, a number is not valid, or the seed belongs to an
            exam that only another release makes.
    """
    topics = [topic] if isinstance(topic, str) or not isinstance(topic, Iterable) else list(topic)
    combined_topic = combine_topics(
        [part if isinstance(part, Topic) else topic_named(part) for part in topics]
    )
    if not _is_integer(variants) or variants < 1:
        raise QuizError(f"variants is {variants!r:.60}, expected a whole number from 1")
    limits.VARIANTS.check("variants", variants)
    seed = new_seed() if seed is None else seed
    if not _is_integer(seed):
        raise QuizError(f"seed is {seed!r:.60}, expected a whole number")
    if abs(seed) >= 10**limits.DIGITS.most:
        raise limits.DIGITS.error("the seed is too long")
    check_seed(int(seed))
    new_variants = islice(variants_of(combined_topic, int(seed)), variants)
    label = Words("Making the quiz", "正在出题")
    unit = Words("variants", "份")
    return Quiz(
        combined_topic,
        tuple(progress.collect_with_progress(label, new_variants, variants, unit)),
        int(seed),
    )


def _is_integer(value: object) -> bool:
    return isinstance(value, Integral) and not isinstance(value, bool)
