"""What a release prints on the sheets and the key of an exam, as one line for each variant.

    python tests/compat/exam_sheets.py > tests/compat/VERSION/exam-sheets.txt

A line has the topic, the seed, the variant's number, the code on its sheet, the right letters, and
two digests: of the sheet with its figure, and of the reasons in the key. Both cover both languages.
"""

from collections.abc import Iterable, Iterator
from hashlib import sha256

from k8sedu import quiz
from k8sedu.quiz.edition import Edition
from k8sedu.quiz.model import Variant

EXAMS = (*quiz.TOPICS, "elections+leases")
VARIANTS_BY_SEED = {7: 2, 31415926535897932384626: 5, 98765432109876543210987: 2}
"""The letters are dealt in blocks of four variants, so one seed reaches the second block."""


def describe_exam(name: str, seed: int, variants: int) -> Iterator[str]:
    """Yield a line for each variant."""
    exam = quiz.make(name.split("+"), variants=variants, seed=seed)
    edition = Edition(exam.topic, exam.variants, exam.seed, "en")
    for number, variant in enumerate(exam.variants, 1):
        letters = "".join(question.letter for question in variant.questions)
        reasons = (choice.reason for question in variant.questions for choice in question.choices)
        digests = f"{digest(list_printed_parts(variant))} {digest(reasons)}"
        yield f"{name} {seed} {number} {edition.sheet_code(variant)} {letters} {digests}"


def list_printed_parts(variant: Variant) -> Iterator[object]:
    """Yield the texts of a sheet, and the kind, place and label of each shape of its figures."""
    for section in variant.sections:
        yield from (section.situation, section.listing, section.description)
        for shape in section.figure.shapes:
            yield type(shape).__name__
            yield [getattr(shape, field, None) for field in ("x", "y", "text", "label")]
    for question in variant.questions:
        yield question.text
        yield from (choice.text for choice in question.choices)


def digest(parts: Iterable[object]) -> str:
    """Return eight characters that depend on all the parts."""
    return sha256(repr(list(parts)).encode()).hexdigest()[:8]


if __name__ == "__main__":
    for exam_name in EXAMS:
        for exam_seed, count in VARIANTS_BY_SEED.items():
            print(*describe_exam(exam_name, exam_seed, count), sep="\n")  # noqa: T201
