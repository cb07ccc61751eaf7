"""The seed of an exam, the file that keeps it, and the releases in which it gives the same exam.

A seed file has the seed on its first line, and the release that first used it on the second, such
as `k8sedu 0.10.0`. Files without a release have only `SEED` or `SEED --generator N`.
"""

import secrets

from k8sedu import __version__
from k8sedu.quiz.model import QuizError

SEEDS = range(10**22, 10**23)
"""The random seeds."""
SAME_VARIANTS_SINCE = (0, 5)
"""The oldest release that draws today's variants. If a change makes `tests/compat/test_exams.py`
fail and cannot be avoided, raise this, and choose random seeds of another length.
"""
UNNAMED_RELEASE = "0.9.0"
"""The release that makes the exam of any seed file that names none."""
RETIRED_SEEDS = range(10**17, 10**18)
"""Random seeds that stand for variants which only `UNNAMED_RELEASE` draws. Their length identifies
them, even when they are copied from a printed key.
"""


def new_seed() -> int:
    """Return a seed that nobody can guess or search for."""
    return SEEDS.start + secrets.randbelow(SEEDS.stop - SEEDS.start)


def check_seed(seed: int) -> None:
    """Refuse a seed whose printed sheets this release cannot repeat.

    Raises:
        QuizError: it is one of `RETIRED_SEEDS`.
    """
    if seed in RETIRED_SEEDS:
        raise _other_release_error("a seed of 18 digits", UNNAMED_RELEASE)


def format_seed_file(seed: int) -> str:
    """Return the text of a seed file."""
    return f"{seed}\nk8sedu {__version__}\n"


def parse_seed_file(text: str, name: str) -> int:
    r"""Return the seed in a text that has the form of a seed file.

    >>> parse_seed_file("7\nk8sedu 0.10.0\n", "leases.seed")
    7

    Raises:
        QuizError: this release may draw another exam from the seed.
    """
    seed, *origin = text.split()
    match origin:
        case ["k8sedu", release]:
            is_same = SAME_VARIANTS_SINCE <= _parse_minor(release) <= _parse_minor(__version__)
        case ["--generator", generator]:
            release = UNNAMED_RELEASE
            is_same = generator == "2"
        case _:
            release = UNNAMED_RELEASE
            is_same = int(seed) in SEEDS
    if not is_same:
        raise _other_release_error(f"the seed in {name}", release)
    return int(seed)


def _parse_minor(release: str) -> tuple[int, ...]:
    """Return the major and minor number. A patch release never changes a variant."""
    return tuple(map(int, release.split(".")[:2]))


def _other_release_error(subject: str, release: str) -> QuizError:
    return QuizError(
        f"{subject} belongs to an exam that k8sedu {__version__} cannot repeat; make its sheets and"
        f" key with k8sedu {release}, or make a new exam with a new seed in another folder"
    )
