"""Read a results folder of k8sedu 0.6.0 or earlier, which has a JSON file for each student.

Reading changes nothing. The first command that records something also stores the migrated facts,
in three steps that can be interrupted anywhere:

1. `_class.json` is copied, and replaced by one that older releases refuse.
2. The transaction is committed. Until then, the old files are read again by each command.
3. `_class.json` says that the record is complete, so that its loss is noticed.

The students' files stay as a backup.
"""

import json
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import assemble
from k8sedu.homework.marking.results import BONUS, FORMAT, HandMark, Result, ResultError, from_json
from k8sedu.homework.record import decisions, older_results
from k8sedu.homework.record.basis import outline_edition
from k8sedu.homework.record.database import report_damage
from k8sedu.homework.record.decisions import Signature
from k8sedu.homework.record.facts import (
    Basis,
    Copy,
    Decision,
    Facts,
    Matter,
    Policy,
    Queued,
)
from k8sedu.homework.record.grades import derive_grade
from k8sedu.homework.record.late_rules import read_late_rule, read_own_date
from k8sedu.homework.record.totals import total_of
from k8sedu.homework.submissions.owners import owner_of
from k8sedu.homework.submissions.sources import SAVED_ASSIGNMENT_FILE
from k8sedu.homework.submissions.students import Student
from k8sedu.host.format_numbers import check_format
from k8sedu.outputs.private import write_private
from k8sedu.text.control_characters import escape_controls_in_json

CLASS_FILE = "_class.json"
CLASS_BACKUP = "_class.backup.json"
CLASS_FORMAT = 3
CLASS_LIST_STEM = "_students"
UNFINISHED_FILE = "_unfinished.json"
MIGRATED = Signature(why="graded by an earlier release")


def read_class_file(folder: Path) -> dict[str, Any]:
    """Return the content of `_class.json`, which the first release did not write."""
    return _read_json(folder / CLASS_FILE, CLASS_FORMAT)


def write_class_file(folder: Path, *, is_complete: bool) -> None:
    """Make older releases refuse the folder, and say whether the record has been committed."""
    content = {"format": CLASS_FORMAT, "is_complete": is_complete}
    old_content = read_class_file(folder)
    if old_content and old_content.get("format") != CLASS_FORMAT:
        write_private(folder / CLASS_BACKUP, (folder / CLASS_FILE).read_bytes())
    if old_content != content:
        write_private(folder / CLASS_FILE, json.dumps(content) + "\n")


def _read_json(path: Path, supported_format: int | str) -> dict[str, Any]:
    try:
        data = json.loads(path.read_text(encoding="utf-8-sig"))
    except FileNotFoundError, NotADirectoryError:
        return {}
    except ValueError:
        raise report_damage(path, "it is not valid JSON") from None
    if not data or not isinstance(data, dict):
        raise report_damage(path, "it has no fields")
    check_format(path, data.get("format"), supported_format)
    return data


def read_student_file(path: Path) -> list[Result]:
    """Return a student's results, newest first.

    Raises:
        ResultError: the file is damaged.
    """
    try:
        data = escape_controls_in_json(_read_json(path, FORMAT))
        return [from_json(result, path.name) for result in (data["result"], *data["history"])]
    except ResultError, KeyError, TypeError:
        raise ResultError(
            f"{path} is damaged; restore it from a backup, or remove it to grade the submission"
            " again without its manual points"
        ) from None


def read_older_folder(folder: Path) -> tuple[Facts, dict[str, bytes]]:
    """Return the facts in a folder, and the files that belong to them by their digests.

    Raises:
        ResultError: a file is damaged.
    """
    class_data = read_class_file(folder)
    if class_data.get("format") == CLASS_FORMAT:
        class_data = _read_json(folder / CLASS_BACKUP, CLASS_FORMAT)
    histories = [read_student_file(path) for path in sorted(folder.glob("[!_.]*.json"))]
    results = [history[0] for history in histories]
    facts = Facts()
    if not (class_data or results):
        return facts, {}
    files = _record_copies(facts, folder)
    try:
        _record_class(facts, folder, class_data, results)
    except KeyError, TypeError, AttributeError:
        raise report_damage(folder / CLASS_FILE, "a field is missing or invalid") from None
    notebooks = {
        notebook.digest: notebook for notebook in _find_notebooks(folder, facts.policy, results)
    }
    _record_groups(facts, class_data.get("groups", {}), results)
    for latest, *older in histories:
        older_results.record_history(facts, latest, older)
    for latest, *older in histories:
        older_results.record_result(facts, latest)
        if notebook := notebooks.get(latest.submission):
            files[notebook.digest] = notebook.content
            attempt = facts.attempts_of(latest.student)[-1]
            facts.add(
                replace(attempt, owner=owner_of(notebook), file=notebook.name, amends=attempt.id)
            )
        facts.add(*older_results.list_exported_rows([latest, *older]))
    older_results.record_penalties(facts, results)
    for result in results:
        _settle_result(facts, result)
    waiting = set(facts.policy.students) - {result.student for result in results}
    waiting.update(_read_json(folder / UNFINISHED_FILE, 1).get("waiting", ()))
    facts.add(*(Queued(student=student) for student in sorted(waiting)))
    return facts, files


def _record_copies(facts: Facts, folder: Path) -> dict[str, bytes]:
    files = {}
    for path in sorted([*folder.glob("_assignment*.ipynb"), *folder.glob(f"{CLASS_LIST_STEM}.*")]):
        content = path.read_bytes()
        files[nb.digest_of(content)] = content
        facts.add(Copy(name=path.name, digest=nb.digest_of(content)))
        if path.suffix == ".ipynb":
            with suppress(K8sEduError):  # the commands that need this notebook report its error
                facts.add(outline_edition(assemble(nb.read(path), is_copy=True)))
    return files


def _record_class(
    facts: Facts, folder: Path, class_data: Mapping[str, Any], results: Sequence[Result]
) -> None:
    options = dict(class_data.get("rule", {}))
    extensions = options.pop("extension", {})
    submission_times = options.pop("handed_in", {})
    options["groups"] = class_data.get("groups", {})
    class_list = tuple(Student(*fields) for fields in class_data.get("listed", ()))
    digests = {result.student: result.submission for result in results}
    notebook = folder / SAVED_ASSIGNMENT_FILE
    assignment = class_data["assignment"] if class_data else results[0].assignment
    edition = nb.digest_of(notebook.read_bytes())[:12] if notebook.is_file() else ""
    policy = Policy(
        assignment=assignment,
        edition=edition,
        published_editions=tuple(options.get("editions", ())),
        students=tuple(class_data["students"] if class_data else digests),
        class_list=class_list,
        late_rule=read_late_rule(options, class_list),
        options=options,
    )
    facts.add(policy)
    for student, text in extensions.items():
        decisions.set_date(
            facts, student, Matter.EXTENSION, read_own_date(student, text), Signature()
        )
    for student, text in submission_times.items():
        if date := read_own_date(student, text):
            digest = digests.get(student, "")
            decisions.set_date(
                facts, student, Matter.SUBMISSION_TIME, date, Signature(), notebook=digest
            )
    for name, fields in class_data.get("everyone", {}).items():
        facts.add(describe_class_mark(name, HandMark(**fields), results))


def describe_class_mark(name: str, mark: HandMark, results: Sequence[Result]) -> Decision:
    """Return the decision behind a mark for everyone, without the students who do not have it."""
    submissions = [result for result in results if result.status != "missing"]
    maxima = [
        question.max for result in results for question in result.questions if question.id == name
    ]
    max_points = maxima[0] if maxima else decisions.BONUS_TARGET.max
    excluded = tuple(
        result.student
        for result in submissions
        if not older_results.is_same_mark(mark, result.changes.get(name))
    )
    return Decision(
        matter=Matter.BONUS if name == BONUS else Matter.OVERRIDE,
        target="" if name == BONUS else name,
        points=mark.points,
        why=mark.why,
        by=mark.by,
        at=mark.at,
        basis=Basis(max=max_points),
        excluded=excluded,
    )


def _record_groups(
    facts: Facts, groups: Mapping[str, list[str]], results: Sequence[Result]
) -> None:
    """Record the groups whose members were graded by one notebook. Another group, such as one that
    was named after its download had been graded, would change its members' points, so it waits for
    the next `grade`.
    """
    digests = {
        result.student: result.submission or (result.status, result.notes) for result in results
    }

    def shares_notebook(members: Sequence[str]) -> bool:
        return len({digests[member] for member in members if member in digests}) < 2

    named_groups = {
        name: tuple(members) for name, members in groups.items() if shares_notebook(members)
    }
    teams = [result.group for result in results if shares_notebook(result.group)]
    older_results.record_groups(facts, named_groups, teams)


def _settle_result(facts: Facts, result: Result) -> None:
    """Let an old verdict count as it is. A failure of the grader is not a verdict."""
    if result.status == "failed":
        return
    if derive_grade(facts, result.student).result.unsettled:
        decisions.keep_outdated(facts, result.student, MIGRATED)
        decisions.accept_unchecked(facts, result.student, MIGRATED)
    facts.add(total_of(result))


def _find_notebooks(
    folder: Path, policy: Policy, results: Sequence[Result]
) -> Iterator[nb.Notebook]:
    """Yield the graded notebooks that are still where an earlier release has read them."""
    digests = {result.submission for result in results}
    for name in policy.options.get("inputs", ()):
        with suppress(K8sEduError, OSError):  # the verdict counts without its notebook
            content = nb.read_bytes(folder / name)
            if nb.digest_of(content) in digests:
                yield nb.parse(content, name=Path(name).name)
