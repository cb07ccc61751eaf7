"""Tests that the page for teachers agrees with the course, and that its weeks are in order."""

import re

import pytest
from support import teaching_plan
from support.teaching_plan import PAGE, ROOT, Text, Week, list_numbers, list_questions, read_cells

from k8sedu.course import syllabus
from k8sedu.course.glossary import Term
from k8sedu.language import LANGUAGES

WEEKS = teaching_plan.read_weeks()
PATH_NUMBERS = [lesson.number for lesson in (*syllabus.CORE_LESSONS, *syllabus.WORKLOAD_LESSONS)]
LESSON_MENTION = re.compile(r"[Ll]essons? (\d+(?:(?:, | and | to )\d+)*)|第 ([\d、到 ]+)课")
each_week = pytest.mark.parametrize("week", WEEKS, ids=lambda week: str(week.number))


@pytest.fixture(scope="module")
def teaching_weeks() -> dict[Term, int]:
    """Return the first week that teaches each term."""
    return teaching_plan.find_teaching_weeks(WEEKS)


def count_points(assignment: str, question: str) -> float:
    """Return the points of a question, including those of its subquestions."""
    cells = read_cells("homework", assignment)
    grades = [cell["metadata"].get("nbgrader", {}) for cell in cells]
    return sum(
        grade.get("points", 0)
        for grade in grades
        if grade.get("grade_id", "").startswith(f"q{question}")
    )


def expand_ranges(text: str) -> set[int]:
    """Return the numbers in a text such as "7, 9 to 12", including those inside a range."""
    numbers = set(list_numbers(text))
    for first, last in re.findall(r"(\d+) ?(?:to|到|–) ?(\d+)", text):
        numbers.update(range(int(first), int(last)))
    return numbers


def list_lessons_until(last_week: int) -> set[int]:
    """Return the lessons of a week and of the weeks before it."""
    return {number for week in WEEKS if week.number <= last_week for number in week.lessons}


def test_the_plan_and_the_outcomes_cover_both_paths() -> None:
    """Each lesson is in one week, in the order of its path, and has its outcomes."""
    assert [number for week in WEEKS for number in week.lessons] == [0, *PATH_NUMBERS]
    assert list_numbers(" ".join(re.findall(r"^\| (\d+), ", PAGE, re.MULTILINE))) == PATH_NUMBERS


@each_week
def test_a_week_adds_up(week: Week) -> None:
    """The lectures exist, and the minutes and points are those of the lessons and questions."""
    minutes_of = {lesson.number: lesson.minutes for lesson in syllabus.LESSONS}
    for name in week.lectures:
        assert (ROOT / "notebooks" / "lectures" / f"{name}.ipynb").exists()
    assert sum(minutes_of[number] for number in week.lessons) == week.minutes
    assert sum(count_points(*question) for question in week.questions) == week.points


def test_every_named_question_exists() -> None:
    """A question that the page names has a heading in its assignment."""
    questions = list_questions(PAGE)
    assert len(questions) > 30
    for assignment, number in questions:
        text = "\n".join("".join(cell["source"]) for cell in read_cells("homework", assignment))
        assert re.search(rf"^#+ {number}a?\. ", text, re.MULTILINE), (assignment, number)


@each_week
def test_an_exam_topic_needs_only_lessons_that_were_assigned(week: Week) -> None:
    """The guide to exams lists the lessons of each topic."""
    guide = (ROOT / "docs" / "guides" / "exams.md").read_text(encoding="utf-8")
    lessons_of = dict(re.findall(r"^\| `(\w+)` \| ([^|]+) \|", guide, re.MULTILINE))
    for topic in week.exam_topics:
        assert expand_ranges(lessons_of[topic]) <= list_lessons_until(week.number), topic


@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("lecture", [name for week in WEEKS for name in week.lectures])
def test_a_closing_slide_sends_students_to_assigned_lessons(lecture: str, language: str) -> None:
    """Only the notes may name an elective."""
    *_, closing_slide, _ = read_cells("lectures", lecture, language)
    mentions = LESSON_MENTION.findall("".join(closing_slide["source"]))
    numbers = expand_ranges(", ".join(english or chinese for english, chinese in mentions))
    assert numbers
    assert numbers <= list_lessons_until(WEEKS[-1].number)


def test_no_term_is_used_before_the_week_that_teaches_it() -> None:
    """To repair a failure, avoid the term, or explain it in a lecture and set it in bold there."""
    assert teaching_plan.find_early_uses(WEEKS) == []


@pytest.mark.parametrize(
    ("week", "language", "content", "early_terms"),
    [
        (3, "en", "## Two `DaemonSets` run here", ["DaemonSet"]),
        (4, "en", "## Two `DaemonSets` run here", []),
        (1, "zh", "这个节点有污点。", ["污点"]),
        (2, "zh", "这个节点有污点。", []),
        (4, "en", "No week teaches Helm.", ["Helm"]),
        (4, "en", "Only an optional section teaches node affinity.", ["node affinity"]),
    ],
)
def test_a_planted_term_is_found(
    week: int, language: str, content: str, early_terms: list[str], teaching_weeks: dict[Term, int]
) -> None:
    """Markup does not hide a term, and a term that no week teaches is always too early."""
    text = Text(week, "planted", language, content)
    assert teaching_plan.list_early_terms(text, teaching_weeks) == early_terms


def test_material_that_is_moved_to_the_first_week_is_found() -> None:
    """The check reads lectures, questions and exams, in both languages."""
    week = WEEKS[0]._replace(
        lectures=["services"], questions=[("core", "5")], exam_topics=["rollouts"]
    )
    assert {
        "week 1, lecture services, cell title-notes (en): label",
        "week 1, lecture services, cell title-notes (zh): 标签",
        "week 1, assignment core, question 5 (en): taint",
        "week 1, assignment core, question 5 (zh): 污点",
        "week 1, exam rollouts (en): maxSurge",
        "week 1, exam rollouts (zh): maxSurge",
    } <= set(teaching_plan.find_early_uses([week]))
