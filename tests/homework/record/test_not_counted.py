"""A student's feedback says what was not counted, and before the deadline, nothing about points."""

import re
from pathlib import Path

from k8sedu.homework.record.facts import Release, Verdict
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.homework.reports.disclosed import conceal_hidden_checks
from tests.homework.record.course import RIGHT, call, grade, submit
from tests.homework.record.sample_facts import (
    add_graded,
    make_attempt,
    make_class,
    make_result,
    result_of,
    withdraw,
)


def make_new_class():
    facts = make_class()
    facts.add(Release(version="0.10.0"))
    return facts


def read_notes(student):
    call("feedback grades.csv")
    page = Path("feedback", f"{student}.html").read_text(encoding="utf-8")
    return re.findall(r'<p class="note">(.*?)</p>', page)


def test_the_sentences_in_both_languages():
    """One student has a withdrawn, a replaced, a counted and a borrowed notebook."""
    flags = (
        Remark("two notebooks", Kind.UNUSED_FILE),
        Remark("new", Kind.MISSING_QUESTION, ["q2"]),
    )
    notes = []
    for language in ("en", "zh"):
        facts = make_new_class()
        for day, digest in enumerate("abc", 1):
            facts.add(make_attempt(digest, day, file="quorum.ipynb"))
        withdraw(facts, 5)
        result = make_result(submission="b", language=language, flags=flags)
        facts.add(Verdict(student="ada", result=result))
        facts.add(make_attempt("d", 4, remarks=(Remark("made for bob", Kind.OTHER_OWNER),)))
        notes += result_of(facts).notes
    assert notes == [
        "the last notebook submitted was made for another student, so this result is for an earlier one",
        "a grader has decided that the file quorum.ipynb (2026-11-03 12:00) does not count",
        "this result is for quorum.ipynb (2026-11-02 12:00); the answers in the other submissions were not counted",
        "some files of this submission were not used; this result is for quorum.ipynb",
        "the submitted notebook lacks cells for q2, which may have been added after its release",
        "最后提交的笔记本是发给其他同学的，因此这份成绩依据的是之前提交的笔记本",
        "批改人已决定不计入文件 quorum.ipynb (2026-11-03 12:00)",
        "这份成绩依据的是 quorum.ipynb (2026-11-02 12:00)；其他几次提交中的答案未计入",
        "这次提交中有些文件未被使用；这份成绩依据的是 quorum.ipynb",
        "提交的笔记本里缺少 q2 的单元，这些单元可能是作业发布后才添加的",
    ]


def test_a_rejected_notebook_is_named_even_if_no_other_counts():
    """The page must not claim that nothing was submitted."""
    submit("s1")
    submit("s2", RIGHT, owner="s1")
    grade("first --students class.csv")
    assert "A grader still has to review this result. The points are not final." in read_notes("s2")
    call("manual settle grades.csv s2 --reject")
    note = "a grader has decided that the file quorum.ipynb (2026-11-01 10:00) does not count"
    assert note in read_notes("s2")
    assert "Nothing was submitted" not in Path("feedback/s2.html").read_text(encoding="utf-8")


def test_before_the_deadline_no_doubt_reveals_a_hidden_check():
    """This doubt exists only because a hidden check fails."""
    facts = make_new_class()
    add_graded(facts, flags=(Remark("no network", Kind.DIFFERS_AT_HOME),))
    result = result_of(facts)
    assert result.unsettled == ("no network",)
    assert conceal_hidden_checks(result._replace(until="2030-01-01")).unsettled == ()
