"""The homework for the core path: its source, and wrong and unusual right answers."""

import re
from pathlib import Path

import pytest
from support.answer_mutants import faults_of, surviving_mutants
from support.seeds import seeds

from k8sedu import etcd
from k8sedu.homework.assignment import drafts
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.notebook import SOLUTION, inside_region, to_text
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find
from tests.homework.conftest import grade_answers, reference

CORE = load(find("core"))
MISCONCEPTIONS = wrong_answers(find("core"))["MISCONCEPTIONS"]
SIMULATED = {"q1b", "q2", "q4b", "q6"}
KEEPER = """def keeper(env, cluster):
    yield cluster.wait_for("lease_grant")
    {}"""


@pytest.mark.parametrize("language", ["en", "zh"])
def test_the_notebook_is_made_from_the_text(language: str) -> None:
    """Run `k8sedu homework new` after a change. The text needs no judge of the course."""
    path = find("core", language=language)
    text = path.with_suffix(".md").read_text(encoding="utf-8")
    assert path.read_text(encoding="utf-8") == to_text(drafts.notebook(text))
    assert "k8sedu.homework." not in text
    graded = [
        [cell.source for cell in own.notebook.cells if cell.grade_id] for own in (CORE, load(path))
    ]
    assert graded[0] == graded[1]


def test_the_solutions_earn_all_points_without_a_note() -> None:
    """The headings state the same points."""
    result = grade_answers(CORE, {})
    assert (result.points, result.flags) == (60, ())
    for question in CORE.questions:
        assert question.title.endswith(f"({question.points:g} points)")


def test_the_models_cannot_answer() -> None:
    """The student's notebook loads them, for the visible checks."""
    answers = {"q1a": "winning_side = simulate_election", "q3": "kept = simulate_compaction"}
    result = grade_answers(CORE, answers)
    assert (result.points, [flag[:8] for flag in result.flags]) == (48, ["q1a uses", "q3 uses "])


@pytest.mark.parametrize("seed", seeds(20, daily=1))
def test_a_wrong_script_or_process_fails_exactly_its_checks(seed: int) -> None:
    """The other misconceptions are in the tests of `blame`."""
    for belief, (answers, lost) in MISCONCEPTIONS.items():
        for grade_id in answers.keys() & SIMULATED:
            assert faults_of(CORE, grade_id, answers[grade_id], seed).keys() == lost.keys(), belief


@pytest.mark.parametrize(
    "seed", [3, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(4, 40))]
)
def test_every_right_script_passes(seed: int) -> None:
    """The judges read the run, so the way to the goal does not matter."""
    for answers in (reference(CORE), *wrong_answers(find("core"))["ALTERNATIVES"].values()):
        for grade_id in answers.keys() & {"q2", "q6"}:
            assert faults_of(CORE, grade_id, answers[grade_id], seed) == {}


@pytest.mark.parametrize(
    ("grade_id", "answer", "fault"),
    [
        ("q1b", "faults = 'at 1s explode n1'", "cannot run: "),
        ("q1b", "faults = ''", "is not answered yet"),
        ("q1b", "faults = 'at 1s heal'", "ends with the leaders"),
        ("q1b", "faults = 'at 1s pause leader'", "stops a server"),
        ("q4b", KEEPER.format("cluster.do('revoke 7')"), "sends other commands"),
        ("q2", "history = 'at 1s crash n1; at 1s crash n2'", "ends without a leader"),
        (
            "q6",
            """replacement = f"at {given['window']}s ready web-1" """,
            "leaves 2 of the old Pods",
        ),
        ("q6", "replacement = 'at 0 rollout'", "shuts a Pod down gracefully"),
        ("q6", "replacement = 'at 1s start web-3'", "changes web-3 at 1 s, before the maintenance"),
        (
            "q6",
            """replacement = [f"at {given['window']}s start web-{n}" for n in (1, 2)]""",
            "kills each old Pod while it is ready",
        ),
        ("q4b", KEEPER.format("pass"), "lets the lease expire"),
        (
            "q4b",
            "def keeper(env, cluster):\n    yield cluster.do('keep_alive 7')",
            "lets the lease",
        ),
    ],
)
def test_other_mistakes_get_a_sentence(grade_id: str, answer: str, fault: str) -> None:
    """It says what the script or the process has done."""
    assert next(iter(faults_of(CORE, grade_id, answer).values())).startswith(fault)


@pytest.mark.parametrize(
    ("gaps", "rule"),
    [
        ({"granted": "ttls[name] - now"}, "a lease expires with its keys"),
        ({"put": "left |= {one: ttls[one] for one in rest[2:]}"}, "a lease expires with its keys"),
        ({"renews": "left[name] >= 0"}, "revoke ends a lease at once"),
    ],
)
def test_the_time_of_each_lease_command_matters(gaps: dict[str, str], rule: str) -> None:
    """A grant or a put can come late, and a KeepAlive directly after a revocation."""
    answer = wrong_answers(find("core"))["answer"]("q4a", **gaps)
    assert rule in faults_of(CORE, "q4a", answer["q4a"])


@pytest.mark.parametrize(
    ("grade_id", "name", "question"),
    [
        ("q1b", "faults", "two_leaders"),
        ("q2", "history", "high_term"),
        ("q6", "replacement", "replacing"),
    ],
)
def test_a_script_that_has_been_through_the_lab_passes(
    grade_id, name, question, monkeypatch
) -> None:
    """The lab opens from the typed solution, and gives it back as an answer and as a scenario."""
    names = CORE.namespace(student="ada", seed=0)
    exec(reference(CORE)[grade_id], names)
    monkeypatch.setattr("k8sedu.homework.labs.answer_lab.ANSWER_CELLS.read", lambda *_: names[name])
    lab = names[question]().lab(grade_id, name)
    for answer in (lab.card["answer"]["source"], f"{name} = {lab.film.source!r}"):
        assert faults_of(CORE, grade_id, answer) == {}


def test_the_lab_of_terms_has_a_button_for_a_write(monkeypatch) -> None:
    """Each click adds one line to the answer, and one revision to the checked run."""
    names = CORE.namespace(student="ada", seed=0)
    monkeypatch.setattr("k8sedu.homework.labs.answer_lab.ANSWER_CELLS.read", lambda *_: "")
    lab = names["high_term"]().lab("q2", "history")
    for _ in range(3):
        lab.press("write")
    exec(lab.card["answer"]["source"], names)
    assert re.findall(r"^at \S+ put web (.)$", names["history"], re.MULTILINE) == ["1", "2", "3"]
    _, leader, _ = names["read_terms"](names["history"])
    assert leader.revision == 4
    assert "write" not in [control.id for control in etcd.term_lab().film.controls]


@pytest.mark.parametrize(
    ("draw", "answer", "row"),
    [
        ("draw_terms", "at 1s put web 3;" * 20, "leader's revision"),
        ("draw_lease", ["at 3s grant 7 5", "at 3s put a 1 lease 7"], "KeepAlives"),
        ("draw_replacement", "at 1s ready web-1", "most Pods|dead Pods|fewest Pods"),
    ],
    ids=["2", "4b", "6"],
)
def test_a_check_that_does_not_count_yet_has_no_row(draw: str, answer, row: str) -> None:
    """Its number may be right, and the table would then contradict the list of checks."""
    names = CORE.namespace(student="ada", seed=0)
    names["given"]["revision"] = 21
    text = names[draw](answer).text
    assert "✗" in text
    assert not re.search(row, text)


def test_skipping_terms_alone_earns_nothing() -> None:
    """Otherwise, every script that is copied from a classmate would pass that check."""
    script = ["at 1s isolate n2 until 12s", "at 25s put web 3"]
    faults = faults_of(CORE, "q2", f"history = {script}")
    assert len(faults) == 6
    assert "while it is at revision 1, expected" in faults["terms without a leader"]


def test_any_side_can_win_under_the_basic_rule() -> None:
    """Otherwise, the first rule whose inputs happen to have that winner would get the blame."""
    answer = """def winning_side(size, sides):
    return next((at for at, count in enumerate(sides[:2]) if 2 * count > size), None)"""
    faults = faults_of(CORE, "q1a", answer)
    assert faults["a partition"].endswith("expected 2")
    assert not faults.get("an even number of servers", "").startswith("for ")


def test_an_early_expiry_is_told_by_one_clock() -> None:
    """It is the time axis of the picture, which begins before the grant."""
    answer = KEEPER.format("yield cluster.sleep(1000)\n    cluster.do('keep_alive 7')")
    fault = faults_of(CORE, "q4b", answer)["the lease is granted later"]
    expired, granted, needed, sent = map(float, re.findall(r"\d+\.\d", fault))
    assert (granted, sent) == (14, 15)
    assert expired == pytest.approx(sent + (needed - granted) / 3)


def test_every_rule_that_costs_points_has_a_picture() -> None:
    """The pictures show the student's result beside the correct one, and then the run."""
    from k8sedu.homework.reports.feedback import page

    answers = {name: one for belief, _ in MISCONCEPTIONS.values() for name, one in belief.items()}
    sections = page(CORE, grade_answers(CORE, answers)).split("<h2")[1:]
    assert len(sections) == len(CORE.questions)
    for section in sections:
        compared, *stills = re.findall(r'<img alt="([^"]*)"', section)
        assert stills or 'class="k8sedu-film"' in section
        assert re.search("Your result: ✗ .*The correct result: ", compared)


def test_no_mutant_of_a_solution_survives() -> None:
    """Those that are listed behave like the solution on every input that a question allows."""
    examined = sorted(CORE.answers - SIMULATED)
    assert surviving_mutants(CORE, *examined) == {
        "q1a: if count > size / 2:",
        "q4a: lease_of[name] = rest[2] if len(rest) > 2 else None",
        "q4a: now, ttls, ends, lease_of = (-1, {}, {}, {})",
        "q4a: now, ttls, ends, lease_of = (1, {}, {}, {})",
        "q4a: ttls[name] = int(rest[-1])",
        "q5a: limit = 120 if 120 < priority < 360 else priority",
        "q5a: limit = 120 if 121 <= priority < 360 else priority",
    }


def test_the_tutorial_prints_no_solution() -> None:
    """Students can read the manual."""
    tutorial = (Path(__file__).parents[3] / "docs/tutorials/assistant.md").read_text("utf-8")
    (attempt,) = re.findall(r"```python\n(.*?)```", tutorial, re.DOTALL)
    assert "crashed servers" in faults_of(CORE, "q1a", attempt)
    lines = (
        one
        for cell in CORE.notebook.cells
        for one in inside_region(cell.source, SOLUTION).split("\n")
    )
    assert not [line for line in map(str.strip, lines) if len(line) > 20 and line in tutorial]
