"""Tests for the steps after grading: manual points, feedback, exports, and the report on similar
code.
"""

import base64
import csv
import gzip
import io
import json
import re
from html.parser import HTMLParser
from pathlib import Path
from typing import Any

import pytest
from support.marked_results import write_result

from k8sedu.homework.assignment import judging
from k8sedu.homework.assignment.judging import Judge
from k8sedu.homework.assignment.notebook import HIDDEN, SOLUTION, inside_region
from k8sedu.homework.marking.results import Late, Result, as_json, from_json
from k8sedu.homework.record.store import Store
from k8sedu.homework.reports import answer_pictures, disclosed, export, feedback, manual, similarity
from k8sedu.homework.reports.manual import ManualError
from k8sedu.homework.reports.manual_import import import_manual_points
from k8sedu.homework.submissions.roster import Student
from k8sedu.language import language

CLASS = (
    Student("ada", "Ada Lovelace", "ada@example.org"),
    Student("bob", "Bob", "bob@example.org"),
)


@pytest.fixture(scope="module")
def ada(raft_class: Any) -> Result:
    """Return a student whose answers are mostly correct."""
    answers = {
        "q2": "def safe_to_apply(logs):\n    return 'x<script>'",
        "q8": "def wins(votes, old, new):\n    return len(votes) > 3",
    }
    result: Result = raft_class.mark(
        {**answers, "q4-why": "It is safe, <b>because</b>."}, student="ada"
    )
    return result


@pytest.fixture(scope="module")
def bob(raft_class: Any) -> Result:
    """Return a student without answers."""
    stubs = {cell.grade_id: cell.source for cell in raft_class.hand_in({}).cells if cell.solution}
    result: Result = raft_class.mark(stubs, student="bob")
    return result


@pytest.fixture
def store(tmp_path: Path, ada: Result, bob: Result) -> Store:
    """Return the results of both."""
    made = Store(tmp_path / "results")
    write_result(made, ada)
    write_result(made, bob)
    return made


def test_a_result_survives_its_file(ada: Result, bob: Result) -> None:
    """A result is the same after it is written and read."""
    for result in (ada, bob):
        assert from_json(json.loads(json.dumps(as_json(result))), "x") == result


# -- manual points ---------------------------------------------------------------------------------


def filled(text: str, **cells: str) -> str:
    """Return the table with points in the first row."""
    rows = list(csv.DictReader(io.StringIO(text)))
    rows[0] |= cells
    out = io.StringIO()
    writer = csv.DictWriter(out, rows[0])
    writer.writeheader()
    writer.writerows(rows)
    return out.getvalue()


def test_points_go_out_and_come_back(store: Store, ada: Result) -> None:
    """The table changes the points and comments of exactly these answers, and keeps the earlier
    ones.
    """
    text = manual.to_table(store.all())
    assert [row["question"] for row in csv.DictReader(io.StringIO(text))] == [
        "q4-why",
        "q5-why",
        "q7-why",
        "q8-why",
    ]
    (changed,) = import_manual_points(
        filled(text, points="2,5", comment="Say more about match_index."), store
    )
    again = store.read("ada")
    assert again == changed
    assert again is not None
    assert (again.points, again.open) == (
        round(ada.points + 2.5, 2),
        ("q5-why", "q7-why", "q8-why"),
    )
    assert store.history("ada") == (ada,)


def test_a_table_from_a_spreadsheet_is_read(store: Store) -> None:
    """Semicolons, a byte order mark and a decimal comma are accepted, as many European spreadsheets
    write them.
    """
    rows = list(csv.reader(io.StringIO(filled(manual.to_table(store.all()), points="1,5"))))
    out = io.StringIO()
    csv.writer(out, delimiter=";").writerows(rows)
    (changed,) = import_manual_points("\ufeff" + out.getvalue(), store)
    assert changed.questions[4].manual[0].points == 1.5


def test_a_grader_need_not_know_whose_answer_it_is(store: Store) -> None:
    """The anonymous table contains no names, and can still be imported."""
    text = manual.to_table(store.all(), anonymous=True)
    assert "ada" not in text
    assert import_manual_points(filled(text, points="3"), store)[0].student == "ada"


@pytest.mark.parametrize(
    ("cells", "reason"),
    [
        ({"points": "4"}, "must be a number from 0 to 3"),
        ({"points": "-1"}, "must be a number from 0 to 3"),
        ({"points": "good"}, "must be a number from 0 to 3"),
        ({"points": "nan"}, "must be a number from 0 to 3"),
        ({"student": "eve", "points": "1"}, "no result for the student 'eve'"),
        ({"question": "q1", "points": "1"}, "has no answer 'q1'"),
        ({"mark": "000", "points": "1"}, "has changed since the table was exported"),
        ({"question": "q5-why", "points": "1"}, "appears twice|since the table was exported"),
    ],
)
def test_a_wrong_row_changes_nothing(
    store: Store, ada: Result, cells: dict[str, str], reason: str
) -> None:
    """If one row is invalid, the whole table is rejected, and the message contains the line."""
    with pytest.raises(ManualError, match=reason) as caught:
        import_manual_points(
            filled(manual.to_table(store.all()), **cells), store, name="manual.csv"
        )
    assert "manual.csv, line" in str(caught.value)
    assert store.read("ada") == ada


def test_a_table_of_something_else_is_refused(store: Store) -> None:
    """A file without the required columns or without rows is rejected."""
    for text in ("", "a,b\n1,2\n"):
        with pytest.raises(ManualError):
            import_manual_points(text, store)


def test_an_answer_is_no_formula(raft_class: Any) -> None:
    """An answer that a spreadsheet would run as a formula is escaped."""
    result = raft_class.mark({"q4-why": '=HYPERLINK("http://x")'}, student="eve")
    assert "'=HYPERLINK" in manual.to_table([result])


# -- feedback --------------------------------------------------------------------------------------


class Reader(HTMLParser):
    """Collects the text and the addresses of a page, without scripts."""

    def __init__(self) -> None:
        super().__init__()
        self.text: list[str] = []
        self.addresses: list[str] = []
        self.tags: list[str] = []
        self._skips = 0

    def handle_starttag(self, tag: str, attrs: Any) -> None:
        """Store addresses."""
        self.tags.append(tag)
        self._skips += tag in ("script", "style")
        self.addresses += [value or "" for name, value in attrs if name in ("src", "href")]

    def handle_endtag(self, tag: str) -> None:
        """Notice the end of a script."""
        self._skips -= tag in ("script", "style")

    def handle_data(self, data: str) -> None:
        """Store visible text."""
        if not self._skips:
            self.text.append(data)


def read(html: str) -> Reader:
    """Return the parsed page."""
    reader = Reader()
    reader.feed(html)
    return reader


def test_feedback_says_what_was_asked_done_and_earned(raft_class: Any, ada: Result) -> None:
    """The page contains each question with its text, the answer, every check, and the points.
    Right schedules get no film, which would take most of the time.
    """
    page = feedback.page(raft_class.assignment, ada)
    text = " ".join(read(page).text)
    asked = (
        "Homework: Raft",
        "ada",
        "Can this log exist?",
        "def legal(logs)",
        "the indexes of a log",
    )
    for part in (
        *asked,
        "4 of 4 points",
        "0 of 6 points",
        "not graded yet",
        "Answers still to be graded: 4.",
    ):
        assert part in text, part
    assert 'class="k8sedu-film"' not in page
    assert [one for one in read(page).addresses if not one.startswith("data:")] == [
        f"#{question.id}" for question in ada.questions
    ]  # no address outside the page


def test_feedback_points_to_the_cause(raft_class: Any) -> None:
    """A schedule without a command gets a film, but no hint on logs. A wrong letter is explained
    only with `reveal`, and both the student and the instructor learn that.
    """
    result = raft_class.mark({"q3b": "astray = 'timeout n1'", "q4": "too_low = too_high = 'A'"})
    page = feedback.page(raft_class.assignment, result)
    assert page.count('class="k8sedu-film"') == 1
    assert "does not send your own command" in page
    assert ". Hint: " not in page
    assert page.count("Your instructor can reveal") == 1
    assert disclosed.hidden_mistakes([result]) == ["q4"]


def test_hidden_checks_are_masked(raft_class: Any, ada: Result) -> None:
    """Hidden checks are shown only as one sum for each question; the page contains no line of a
    test or a reference answer.
    """
    page = feedback.page(raft_class.assignment, ada)
    hidden = [check for question in ada.questions for check in question.checks if check.hidden]
    assert len(hidden) > 10
    assert not any(check.label in page or (check.hint and check.hint in page) for check in hidden)
    assert page.count("hidden checks: ") == sum(
        any(check.hidden for check in question.checks) for question in ada.questions
    )
    answered = "\n".join(source for _, source in ada.code)
    for cell in raft_class.assignment.notebook.cells:
        for region in (SOLUTION, HIDDEN):
            for line in inside_region(cell.source, region).splitlines():
                is_own = cell.solution and (line in answered or cell.is_manual)
                assert len(line.strip()) < 25 or is_own or line.strip() not in page


def test_hidden_checks_without_points_show_no_score(raft_class: Any, ada: Result) -> None:
    """Like a visible check of weight 0, their row has no "0 / 0"."""
    first = ada.questions[0]
    checks = tuple(
        check._replace(points=0, max=0) if check.hidden else check for check in first.checks
    )
    result = ada._replace(questions=(first._replace(checks=checks), *ada.questions[1:]))
    page = feedback.page(raft_class.assignment, result)
    assert re.findall(r'hidden checks: .*?<td class="n">(.*?)</td>', page)[0] == ""
    assert any(check.hidden for check in checks)


@pytest.mark.needs("chromium")
def test_on_a_phone_a_result_has_the_whole_width(
    raft_class: Any, ada: Result, browser: Any
) -> None:
    """The result goes below the check's name, and the page does not scroll sideways."""
    with browser.new_page(viewport={"width": 390, "height": 800}) as tab:
        tab.set_content(feedback.page(raft_class.assignment, ada))
        widths = tab.locator(".checks .said").evaluate_all("all => all.map(e => e.offsetWidth)")
        assert min(widths) > 300
        assert tab.evaluate("document.documentElement.scrollWidth") == 390


def test_what_was_hidden_can_be_revealed(raft_class: Any, ada: Result) -> None:
    """After the deadline, the names of hidden checks can be shown."""
    page = feedback.page(raft_class.assignment, ada, reveal=True)
    assert "hidden check" not in page
    assert "an old entry on a majority (other inputs)" in page


def test_an_answer_is_text_and_no_page(raft_class: Any, ada: Result) -> None:
    """The student's text is escaped in the page's HTML."""
    page = feedback.page(raft_class.assignment, ada)
    assert "<b>because</b>" not in page
    assert "&lt;b&gt;because&lt;/b&gt;" in page
    assert "x<script>" not in re.sub(r"<script.*?</script>", "", page, flags=re.DOTALL)


def test_an_answer_is_shown_as_it_was_typed(raft_class: Any) -> None:
    """The page has the student's magics and shell commands, not the Python that replaces them."""
    answer = "%time size = 3\n!echo one two\ndef wins(votes, old, new):\n    return True"
    result = raft_class.mark({"q8": answer}, student="ada")
    stored = from_json(json.loads(json.dumps(as_json(result))), "x")
    assert f"<pre>{answer}</pre>" in feedback.page(raft_class.assignment, stored)


def test_late_and_unsandboxed_work_is_told(raft_class: Any, ada: Result) -> None:
    """The page says how late the submission was, and whether there was no sandbox; in Chinese on
    request.
    """
    changed = ada._replace(late=Late(7200, 0.9), sandboxed=False)
    page = feedback.page(raft_class.assignment, changed)
    assert "2.0 hours late: 90%" in page
    assert "without a sandbox" in page
    assert "迟交 2.0 小时" in feedback.page(raft_class.assignment, changed, language="zh")


def test_a_transaction_is_shown_and_a_hidden_check_is_not(single_calls: Any) -> None:
    """There is one film of commands per answer; arguments of hidden checks are shown only when they
    are revealed.
    """
    answers = {"q2b": "def update(key, seen, value):\n    return f'put {key} next'"}
    result = single_calls.mark(answers)
    pages = [
        feedback.page(single_calls.assignment, result, reveal=reveal) for reveal in (False, True)
    ]
    assert [page.count('class="k8sedu-film"') for page in pages] == [1, 3]
    hidden = [
        question._replace(checks=tuple(check._replace(hidden=True) for check in question.checks))
        for question in result.questions
    ]
    masked = result._replace(questions=tuple(hidden))
    assert feedback.page(single_calls.assignment, masked).count('class="k8sedu-film"') == 0
    assert (
        feedback.page(single_calls.assignment, masked, reveal=True).count('class="k8sedu-film"')
        == 3
    )


def test_films_speak_the_pages_language(raft_class: Any) -> None:
    """On a Chinese page, the films start in Chinese, and the language setting is restored
    afterwards.
    """
    result = raft_class.mark({"q3b": "astray = 'timeout n1'"})
    pages = {
        code: feedback.page(raft_class.assignment, result, language=code) for code in ("en", "zh")
    }
    packed = {
        code: re.findall(r'class="k8sedu-data">([^<]+)<', page) for code, page in pages.items()
    }
    spoken = {
        code: json.loads(gzip.decompress(base64.b64decode(films[0])))["language"]
        for code, films in packed.items()
    }
    assert spoken == {"en": "en", "zh": "zh"}
    assert language() == "en"


def test_a_page_for_everybody(raft_class: Any, store: Store, tmp_path: Path) -> None:
    """Each student has a page, even without a submission."""
    missing = Result("gone", "raft", "", "missing", notes=("nothing was submitted",), max=60)
    paths = list(feedback.write(raft_class.assignment, [*store.all(), missing], tmp_path / "pages"))
    assert [path.name for path in paths] == ["ada.html", "bob.html", "gone.html"]
    assert paths[2].read_text().count("othing was submitted") == 1


def test_a_class_is_drawn_by_all_processors(raft_class: Any, bob: Result, tmp_path: Path) -> None:
    """Several processes write the same pages as one, in the order of the class."""
    results = [bob._replace(student=f"s{number}") for number in range(feedback.MIN_PAGES_FOR_POOL)]
    paths = list(feedback.write(raft_class.assignment, results, tmp_path))
    assert [path.stem for path in paths] == [result.student for result in results]
    ours = feedback.page(raft_class.assignment, results[-1])
    assert paths[-1].read_text() == ours


class Slow(Judge):
    """A judge whose picture never ends."""

    def picture(self, value: object) -> str:
        """Draw forever."""
        while True:
            pass


def test_an_answer_that_is_meant_to_last_is_not_drawn(monkeypatch: pytest.MonkeyPatch) -> None:
    """If drawing takes too long or gives too much data, the page has no picture, and the others are
    not delayed.
    """
    monkeypatch.setattr(judging, "DRAWING_S", 0.05)
    assert judging.picture_of(Slow(), "short") == ""
    monkeypatch.setattr(judging, "DRAWING_S", 60.0)
    assert judging.picture_of(Slow(), "x" * judging.DRAWN_MAX) == ""


# -- exports ---------------------------------------------------------------------------------------


def test_gradescope_takes_it(ada: Result) -> None:
    """results.json has exactly the fields of Gradescope's specification, and hidden tests appear
    after the marks are published.
    """
    data = json.loads(export.as_text(export.gradescope(ada)))
    assert data.keys() <= {
        "score",
        "execution_time",
        "output",
        "visibility",
        "stdout_visibility",
        "extra_data",
        "tests",
        "leaderboard",
    }
    assert data["score"] == ada.points
    seen = set()
    for test in data["tests"]:
        assert test.keys() <= {
            "score",
            "max_score",
            "status",
            "name",
            "number",
            "output",
            "tags",
            "visibility",
            "extra_data",
        }
        assert type(test["score"]) in (int, float)
        assert 0 <= test["score"] <= test["max_score"]
        assert test.get("status", "passed") in ("passed", "failed")
        assert test["visibility"] in ("hidden", "after_due_date", "after_published", "visible")
        assert test["number"] not in seen
        seen.add(test["number"])
    assert sum(test["score"] for test in data["tests"]) == pytest.approx(ada.raw, abs=0.01)
    hidden = [test for test in data["tests"] if test["visibility"] == "after_published"]
    assert all("hidden check" in test["name"] and not test["output"] for test in hidden)


def test_canvas_takes_it(ada: Result, bob: Result) -> None:
    """The file has Canvas's five columns, the row with the maximum points, and then the students
    with their SIS IDs.
    """
    rows = list(csv.reader(io.StringIO(export.canvas([ada, bob], CLASS, column="Raft (1234)"))))
    assert rows[0] == ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", "Raft (1234)"]
    assert rows[1] == ["    Points Possible", "", "", "", "", "60"]
    assert rows[2] == ["Ada Lovelace", "", "ada", "ada", "", f"{ada.points:g}"]
    assert rows[3][-1] == "0"


def test_moodle_takes_it(ada: Result, bob: Result) -> None:
    """There is a row per student with user name, email address, a number and a comment."""
    rows = list(csv.DictReader(io.StringIO(export.moodle([ada, bob], CLASS))))
    assert list(rows[0]) == ["username", "email", "raft (max 60)", "feedback"]
    assert (rows[0]["email"], float(rows[0]["raft (max 60)"])) == ("ada@example.org", ada.points)
    assert "q2: 0/6" in rows[0]["feedback"]


def test_nbgraders_columns(ada: Result) -> None:
    """The table has the columns of `nbgrader export`, and the same calculations."""
    (row,) = csv.DictReader(io.StringIO(export.nbgrader([ada._replace(late=Late(1, 0.5))], CLASS)))
    assert tuple(row) == export.NBGRADER
    assert (row["first_name"], row["last_name"]) == ("Ada", "Lovelace")
    assert float(row["raw_score"]) - float(row["late_submission_penalty"]) == pytest.approx(
        float(row["score"]), abs=0.01
    )


# -- similarity ------------------------------------------------------------------------------------

ORIGINAL = """
def safe_to_apply(logs):
    ranks = {name: ((log or [0])[-1], len(log)) for name, log in logs.items()}
    winners = [name for name in logs if sum(ranks[x] <= ranks[name] for x in logs) > len(logs) / 2]
    best = 0
    for column in zip(*(logs[name] for name in winners)):
        if any(entry != column[0] for entry in column):
            return best
        best = best + 1
    return best
"""
OTHER = """
def safe_to_apply(logs):
    n = 0
    while all(len(log) > n for log in logs.values()) and len({tuple(log[:n + 1]) for log in logs.values()}) == 1:
        n += 1
    return n
"""


def test_renaming_hides_nothing() -> None:
    """After changes of names, numbers, comments and blank lines, the share stays high; independent
    answers share little.
    """
    renamed = (
        ORIGINAL.replace("ranks", "r")
        .replace("winners", "ok")
        .replace("best", "answer")
        .replace("column", "c  # mine\n")
    )
    renamed = (
        renamed.replace("c  # mine\n in", "c in")
        .replace("c  # mine\n[0]", "c[0]")
        .replace("in c  # mine\n)", "in c)")
    )
    found = similarity.pairs({"ada": ORIGINAL, "bob": renamed, "chen": OTHER}, at_least=0)
    shares = {pair[:2]: pair.share for pair in found}
    assert shares["ada", "bob"] > 0.8
    assert shares["ada", "chen"] < 0.2
    assert shares["bob", "chen"] < 0.2


def test_what_everybody_was_given_is_no_sign() -> None:
    """Code in the released notebook, and code that most students have, does not count as
    similar.
    """
    assert similarity.pairs({"ada": ORIGINAL, "bob": ORIGINAL}, known=[ORIGINAL], at_least=0) == []
    everybody = {f"s{number}": ORIGINAL for number in range(8)}
    assert similarity.pairs(everybody, at_least=0) == []


def test_broken_code_is_compared_too() -> None:
    """Copied code is found in an answer with syntax errors, too, as far as it can be parsed."""
    (pair,) = similarity.pairs({"ada": ORIGINAL, "bob": ORIGINAL + "\nx = (("}, at_least=0.5)
    assert pair.share == 1
    assert "def safe_to_apply(logs):" in " ".join(pair.lines)


def test_the_report_of_a_class(raft_class: Any, ada: Result, bob: Result) -> None:
    """Two submissions with the reference answers are a pair, and the empty notebook belongs to
    none.
    """
    twin = ada._replace(student="twin")
    (pair,) = similarity.find_similar_pairs(raft_class.assignment, [ada, bob, twin], at_least=0.5)
    assert (pair.first, pair.second, pair.share) == ("ada", "twin", 1)
    assert "<td>ada</td><td>twin</td><td>100%</td>" in similarity.page([pair])


def test_a_long_fault_is_not_repeated(raft_class: Any, ada: Result) -> None:
    """A Pod that stays Pending fails every check with the scheduler's whole message."""
    fault = "no node is available. " * 9 + "None."
    first = ada.questions[0]
    checks = tuple(check._replace(answer="pod", fault=fault, hint="x") for check in first.checks)
    result = ada._replace(questions=(first._replace(checks=checks),))
    page = feedback.page(raft_class.assignment, result)
    assert page.count(f"{fault} Hint: x") == 1
    assert page.count("for the same reason") == 2


def test_a_picture_gets_the_item_that_was_checked(
    managers_class: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The check reads `looks[0]`, so the other number must not be marked as wrong."""
    monkeypatch.setattr(answer_pictures, "picture_of", lambda _, value: f"drawn: {value};")
    result = managers_class.mark({"q3c": "looks, waits = [99, 2], []"})
    assert "drawn: 99;" in feedback.page(managers_class.assignment, result, reveal=True)
