"""Word the notes from which students learn what their grade leaves out.

No note depends on points, because feedback before the deadline must not reveal hidden checks.
"""

from collections.abc import Iterator

from k8sedu.homework.marking.results import Result
from k8sedu.homework.record import attempts
from k8sedu.homework.record.facts import Attempt, Facts, Verdict
from k8sedu.homework.record.rivals import list_rivals
from k8sedu.homework.remarks import Kind, Remark, kind_of, questions_of
from k8sedu.language import Words

EARLIER_WORK = Words(
    "the last file submitted could not be graded, so this result is for an earlier notebook",
    "最后提交的文件无法批改，因此这份成绩依据的是之前提交的笔记本",
)
BORROWED = Words(
    "the last notebook submitted was made for another student, so this result is for an earlier one",
    "最后提交的笔记本是发给其他同学的，因此这份成绩依据的是之前提交的笔记本",
)
WITHDRAWN = Words(
    "a grader has decided that the file {} does not count",
    "批改人已决定不计入文件 {}",
)
REPLACED = Words(
    "this result is for {}; the answers in the other submissions were not counted",
    "这份成绩依据的是 {}；其他几次提交中的答案未计入",
)
UNUSED_FILE = Words(
    "some files of this submission were not used; this result is for {}",
    "这次提交中有些文件未被使用；这份成绩依据的是 {}",
)
MISSING_QUESTION = Words(
    "the submitted notebook lacks cells for {}, which may have been added after its release",
    "提交的笔记本里缺少 {} 的单元，这些单元可能是作业发布后才添加的",
)


def describe_uncounted_work(facts: Facts, result: Result, attempt: Attempt | None) -> list[Remark]:
    """Return a note for each file or question that has not earned its points."""
    # Only the result of a graded notebook knows the student's language.
    earlier = (verdict.result for verdict in reversed(facts.select(Verdict, result.student)))
    graded = next((other for other in (result, *earlier) if other.status == "graded"), result)
    return [
        Remark(text, Kind.NOTE) for text in _word_notes(facts, result, attempt, graded.language)
    ]


def _word_notes(
    facts: Facts, result: Result, attempt: Attempt | None, language: str
) -> Iterator[str]:
    student = result.student
    if unusable := attempts.find_unusable_resubmission(facts, student):
        words = BORROWED if attempts.is_borrowed(facts, unusable) else EARLIER_WORK
        yield words.in_(language)
    if not facts.holds_doubts:
        return
    for other in facts.attempts_of(student):
        withdrawal = facts.withdrawals.get(other.id)
        if withdrawal and not withdrawal.is_automatic and not other.fault:
            yield WITHDRAWN.in_(language).format(_name_file(other))
    if attempt is None or result.status != "graded":
        return
    if list_rivals(facts, student, attempt):
        yield REPLACED.in_(language).format(_name_file(attempt))
    for flag in result.flags:
        if kind_of(flag) in (Kind.UNUSED_FILE, Kind.OTHER_FILES):
            yield UNUSED_FILE.in_(language).format(attempt.file)
        if kind_of(flag) is Kind.MISSING_QUESTION:
            yield MISSING_QUESTION.in_(language).format(", ".join(questions_of(flag)))


def _name_file(attempt: Attempt) -> str:
    """Distinguish a file from the student's other ones, which often have the same name."""
    time = attempt.time.iso[: len("2026-12-01 18:00")].replace("T", " ") if attempt.time else ""
    return f"{attempt.file} ({time})" if time else attempt.platform_name or attempt.file
