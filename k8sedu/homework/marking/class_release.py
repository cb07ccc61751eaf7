"""A class is graded by one release of k8sedu, because a corrected model may give other points.

The first `grade` records the release. Any later one reads the record, but runs no code for the
class until `grade --upgrade` has moved the whole class to it.
"""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from statistics import mode

import k8sedu
from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import REFERENCE, Assignment, AssignmentError
from k8sedu.homework.assignment.released_by import (
    UNVERSIONED,
    is_this_release,
    read_release,
    recognize_release,
)
from k8sedu.homework.assignment.split import SplitError, checks
from k8sedu.homework.record.facts import Release
from k8sedu.homework.record.store import Store
from k8sedu.homework.submissions.owners import owner_of
from k8sedu.host.installing import write_commands_for_release
from k8sedu.own_releases import VERSION, find_commit, rank_release

MAX_SAMPLED_NOTEBOOKS = 51
"""The number of notebooks that are read to find the release of a class without a record."""
FIRST_READERS = {1: "0.7.0", 2: "0.8.0"}
"""The format of a record without a version → the oldest release that opens it."""


class OtherReleaseError(K8sEduError, RuntimeError):
    """A class that another release of k8sedu grades."""


def find_class_release(store: Store, notebooks: Sequence[Path], kept: Iterable[str] = ()) -> str:
    """Return the release that grades a class. The arguments after `store` are those of
    `find_notebooks_release`, and count only if the class has no record yet.
    """
    facts = store.facts
    if facts.release.version:
        return facts.release.version
    if not store.assignment:
        return find_notebooks_release(notebooks, kept)
    releases = [recognize_release(facts.policy.edition)]
    # A later release may have continued the class.
    if first_reader := FIRST_READERS.get(store.read_format()):
        releases.append(first_reader)
    return max(releases, key=rank_release)


def find_notebooks_release(paths: Sequence[Path], kept: Iterable[str] = ()) -> str:
    """Return the release that has handed out most of these notebooks, since a student can edit the
    metadata. `kept` has the versions with which the instructor is known to have released them.
    """
    notebooks = []
    for path in paths[:MAX_SAMPLED_NOTEBOOKS]:
        with suppress(K8sEduError, OSError):  # grading reports the error
            notebooks.append(nb.read(path))
    if releases := [*filter(None, map(read_release, notebooks))]:
        return mode(releases)
    if kept_releases := [*filter(VERSION.fullmatch, kept)]:
        return max(kept_releases, key=rank_release)
    # Some editors drop the metadata. Without a seed, the notebooks may as well be nbgrader's.
    has_seeds = any(owner_of(notebook).seed for notebook in notebooks)
    return UNVERSIONED if has_seeds else k8sedu.__version__


def is_upgradable(release: str) -> bool:
    """Return True if a class can move from that release to this one."""
    return rank_release(release) < rank_release(k8sedu.__version__)


def describe_installation(release: str) -> str:
    """Return how to get a release without replacing this one, for the end of a sentence."""
    if commit := find_commit(release):
        commands = "".join(f"\n  {line}" for line in write_commands_for_release(release, commit))
        return f"install k8sedu {release} in an environment of its own, and use that:{commands}"
    return f"install k8sedu {release} in an environment of its own, and use that"


def expect_this_release(release: str) -> None:
    """Check that this k8sedu may run code for a class of that release.

    Raises:
        OtherReleaseError: it may not; the message has the ways on.
    """
    if is_this_release(release):
        return
    problem = (
        f"this class uses k8sedu {release}, but this is {k8sedu.__version__}, so nothing was graded"
    )
    upgrade = (
        "either run `k8sedu homework grade` with --upgrade, which backs up the record, grades the"
        " whole class again and lists each changed point, or "
    )
    alternative = upgrade if is_upgradable(release) else ""
    raise OtherReleaseError(f"{problem}; {alternative}{describe_installation(release)}")


def expect_runnable(editions: Iterable[Assignment], release: str) -> None:
    """Check that this k8sedu can run the questions of a class that is to be upgraded.

    Raises:
        OtherReleaseError: an edition needs something that only the class's release has.
    """
    for edition in editions:
        try:
            names = edition.namespace(student=REFERENCE[0], seed=REFERENCE[1])
            for split in edition.splits.values():
                checks(split, names)
        except (AssignmentError, SplitError) as error:
            raise refuse_upgrade(f"its questions no longer run ({error})", release) from None


def refuse_upgrade(cause: str, release: str) -> OtherReleaseError:
    """Return the error for a class whose released questions this k8sedu cannot grade."""
    return OtherReleaseError(
        f"this class cannot be upgraded, because {cause}; pass an instructor's notebook with the"
        f" same questions as --assignment, or {describe_installation(release)}"
    )


def record_release(store: Store, previous: str) -> None:
    """Record that this k8sedu grades a class of the release `previous`, inside a transaction."""
    if not is_this_release(previous):
        store.facts.add(Release(version=k8sedu.__version__, upgraded_from=previous), at=store.now)
    elif not store.facts.release.version:
        store.facts.add(Release(version=k8sedu.__version__), at=store.now)
