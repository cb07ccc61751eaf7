"""The grade of a lab question is what the notebook's check said, whatever the answer's form."""

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest
from support.puzzle_beds import SPREAD, make_cluster_rush, make_online, make_sale, make_service_rush

from k8sedu import etcd, puzzles, raft, service
from k8sedu.errors import K8sEduError
from k8sedu.homework import LabQuestion, Mistake, check
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import rehearse
from k8sedu.homework.assignment.checking import CheckError
from k8sedu.homework.assignment.parts import part_of
from k8sedu.homework.marking.evidence import has_sandbox
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.reports import feedback
from k8sedu.homework.reports.lab_tests import describe_tests_of_labs
from k8sedu.homework.reports.release import release
from k8sedu.stage.widgets.explore import Event
from tests.homework.conftest import SEED, from_text, grade_answers, hand_in

MANUAL = (Path(__file__).parents[3] / "docs/guides/homework-writing.md").read_text("utf-8")
(TEXT,) = re.findall(r"`leader.md`:\n\n````markdown\n(.*?)````", MANUAL, re.DOTALL)
LEADER = from_text(TEXT)
NEXT = LEADER.namespace(student="ada", seed=SEED)["given"]["next"]
RIGHT = f"at 300ms timeout {NEXT}"
MANIFEST = "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: web\n\nspec:\n  replicas: 8\n"
RUN_ALL = """
import json, sys
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output
shell = InteractiveShell.instance()
points = []
with capture_output():
    for has_ids, cells in json.load(sys.stdin):
        shell.reset()
        for name, source in cells:
            result = shell.run_cell(source, cell_id=name if has_ids else "other")
            result.raise_error()
        points.append(result.result)
print(json.dumps(points))
"""
PUZZLE = """
```python setup
from k8sedu import Words, puzzles, service
from k8sedu.homework import LabQuestion

customers = "at 0s customers to web: 20/s, each takes 100ms, timeout 1s"
rush = LabQuestion(puzzles.Puzzle(
    Words("The rush", "高峰"),
    start=service.simulate("", pods=2, nodes=1, requests_per_s=0, duration="1s"),
    goal=puzzles.lost_customers(percent=True).at_most(1),
    trials=[puzzles.Trial(Words("noon", "中午"), customers, "4s")],
    design=["scale"],
    cost=puzzles.pods().par(4),
    settle="4s",
))
```
```python q1 4 points lab=rush
design = "scale 4"
```
"""


def run_all(runs: list, folder: Path) -> list[float]:
    """Run notebooks in IPython, each in a new namespace, and return their last cells' values."""
    command = [sys.executable, "-c", RUN_ALL]
    done = subprocess.run(
        command, input=json.dumps(runs), text=True, capture_output=True, cwd=folder, check=False
    )
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def list_answers() -> dict[str, float]:
    """Return answer cells with their points."""
    lab = raft.simulate("at 0 timeout n1", duration="50ms").lab()
    lab.type(RIGHT)
    longer = raft.simulate(f"at 2s timeout {NEXT}", duration="2.1s").lab()
    return {
        "script = r'''\n'''": 0,
        f"script = [{RIGHT!r}]": 5,
        lab.program: 5,
        f"script = r'''\n{lab.program}'''": 5,
        lab.film.source: 5,
        f"script = '''{lab.film.source}'''": 5,
        f"# mine\n{RIGHT}": 5,
        f"script = 'at 0 timeout n1; {RIGHT}'": 5,
        longer.program: 0,
        f"script = '{RIGHT}; at 400ms crash n1'": 0,
        f"script = '{RIGHT}; at 400ms timeout {NEXT}'": 0,
        "script = 'at 300ms timeout n1'": 0,
        "script = 'system etcd'": 0,
        "script = 7": 0,
    }


def test_the_question_of_the_manual_has_15_lines() -> None:
    """It needs no other file, and its solution earns all points."""
    assert len(TEXT.splitlines()) <= 15
    assert rehearse(LEADER) == list(describe_tests_of_labs(LEADER)) == []
    assert grade_answers(LEADER, {}).points == 5
    *_, answer, lab, test = hand_in(LEADER, {}).cells
    assert answer.source == "script = r'''\n'''"
    assert "\n" not in lab.source + test.source


def test_the_grade_is_what_the_check_said(tmp_path: Path) -> None:
    """The notebook runs in IPython, first without the cells' ids as in VS Code, then with them."""
    answers = list_answers()
    notebooks = []
    for answer, points in answers.items():
        result = grade_answers(LEADER, {"q1": answer})
        assert (result.points, result.flags, result.notes) == (points, (), ()), answer
        cells = hand_in(LEADER, {"q1": answer}).cells
        notebooks.append([(cell.grade_id, cell.source) for cell in cells if cell.kind == "code"])
    runs = [(has_ids, cells) for has_ids in (False, True) for cells in notebooks]
    assert run_all(runs, tmp_path) == [*answers.values()] * 2


def test_the_grade_of_a_puzzle_is_what_the_check_said(tmp_path: Path) -> None:
    """Each released notebook gets an answer, another name and another folder, and has no outputs.
    It is then graded, and runs in a new kernel. Actions that stayed in the lab count in neither.
    """
    assignment = from_text(PUZZLE)
    (path,) = release(assignment, ["ada"], tmp_path / "release", secret=b"secret")
    lab = assignment.namespace(student="ada", seed=SEED)["rush"].lab("q1", "design")
    lab.type("scale 4")
    answers = {
        lab.card["answer"]["source"]: 4,
        lab.program: 4,
        "design = 'scale 8'": 3,
        "design = 'scale 1'": 0,
        "design = 'scale 1; start web-7; start web-8; start web-9'": 0,
        "design = ''": 0,
    }
    runs = []
    for answer, points in answers.items():
        data = json.loads(path.read_text("utf-8"))
        *_, answer_cell, lab_cell, _ = data["cells"]
        answer_cell["source"] = answer
        moved = tmp_path / "Copy of my homework (1).ipynb"
        moved.write_text(json.dumps(data), "utf-8")
        submitted = nb.read(moved)
        result = mark(
            assignment, submitted, student="ada", seed=SEED, unsandboxed=not has_sandbox()
        )
        assert (result.points, result.flags, result.notes) == (points, (), ()), answer
        lab_cell["source"] = f"{''.join(lab_cell['source'])}.type('scale 5')"
        cells = [cell for cell in data["cells"] if cell["cell_type"] == "code"]
        runs.append((True, [(cell["id"], "".join(cell["source"])) for cell in cells]))
    assert run_all(runs, tmp_path) == [*answers.values()]


@pytest.mark.parametrize(
    ("make", "line"),
    [
        (make_online, SPREAD),
        (make_cluster_rush, "scale deployment/web --replicas=8"),
        (make_service_rush, "scale 8"),
        (make_sale, "at 3s submit report tasks=6 cpu=2 memory=4Gi priority=110 duration=10s"),
    ],
)
def test_all_that_a_puzzle_copies_is_the_same_answer(make, line: str) -> None:
    """This is the text for the answer cell, the scenario and the program, in each system."""
    question = LabQuestion(make())
    lab = question.lab("q1", "script")
    for text in line.split("; "):
        lab.type(text)
    names: dict[str, str] = {}
    exec(lab.card["answer"]["source"], names)
    for answer in filter(None, (names["script"], lab.film.source, lab.program)):
        assert question.read_design(answer) == lab.design
    assert question.checks()[0].expected.fault(names["script"]) == ""


def test_what_a_lab_copies_during_a_trial_is_the_same_answer() -> None:
    """The copy then has the trial's lines too, which the puzzle forbids."""
    start = service.simulate("at 0s customers to web: 5/s, each takes 20ms", duration="1s")
    trial = puzzles.Trial("two crashes", "at 1s crash web-1; at 2s crash web-2", "3s")
    goal = puzzles.lost_customers().at_most(100)
    puzzle = puzzles.Puzzle(
        "Survive", start=start, goal=goal, trials=[trial], design=["scale"], experiments=[]
    )
    question = LabQuestion(puzzle)
    design = question.read_design("scale 4")
    copied = puzzle.run_trial(trial, design).run.lab()
    assert "kill web-2" in copied.program
    assert question.read_design(copied.program) == design
    with pytest.raises(K8sEduError, match="allows only"):
        question.read_design("scale 4; crash web-1")


def test_a_final_check_shows_its_points() -> None:
    """A check after which grading runs more of them promises nothing."""
    start = raft.simulate(size=3, duration="50ms")
    question = LabQuestion(start, {"yes": lambda _: True, "no": lambda _: False}, "1s")
    final = check(question.checks(), lambda: "crash n1", earns=("q1", 5))
    assert "Points: 2.5 of 5." in final._repr_html_()
    assert "Points" not in check("a sum", lambda: 2, 2, earns=("q2", 5))._repr_html_()


def open_with(question: LabQuestion, answer: str, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr("k8sedu.homework.labs.answer_lab.ANSWER_CELLS.read", lambda *_: answer)
    return question.lab("q1", "script")


def test_a_manifest_opens_with_the_lab(monkeypatch: pytest.MonkeyPatch) -> None:
    """From there, it gets into every form of the answer again."""
    question = LabQuestion(make_cluster_rush())
    answer = f"apply more.yaml\n\n# file: more.yaml\n{MANIFEST}"
    lab = open_with(question, answer, monkeypatch)
    assert lab.trace[-1].frame.deployments["default/web"].replicas == 8
    for text in (lab.film.source, lab.program):
        assert question.read_design(text) == question.read_design(answer)
    assert "# file: more.yaml\napiVersion" in lab.card["answer"]["source"]


@pytest.mark.parametrize("system", [raft, etcd])
def test_the_check_simulates_the_run_of_the_lab(system, monkeypatch: pytest.MonkeyPatch) -> None:
    """The lab opens from an answer, and gets an earlier line that repeats the start."""
    runs = []
    start = system.simulate("at 0 timeout n1", size=3, duration="50ms")
    question = LabQuestion(start, {"any": runs.append}, "1s")
    answer = "at 600ms crash n2 until 800ms"
    lab = open_with(question, answer, monkeypatch)
    judge = question.checks()[0].expected
    assert judge.remind(answer) == ""
    lab.act(Event(0, 0, control="script", value="timeout n1"))
    assert judge.remind(answer).startswith("Your lab has 1 action that your answer lacks.")
    names: dict[str, str] = {}
    exec(lab.card["answer"]["source"], names)
    assert (judge.fault(names["script"]), judge.remind(names["script"])) == ("", "")
    lab.wait(1)
    in_lab, in_check = (
        [(step.time_us, step.kind, step.actor) for step in run if step.time_us < 900_000]
        for run in (lab.trace, runs[0])
    )
    assert in_lab == in_check


def test_the_lab_has_the_limits_of_the_grader() -> None:
    """It refuses other lines, a second line, and a change of the settings."""
    lab = LEADER.namespace(student="ada", seed=SEED)["election"].lab("q1", "script")
    lab.press("script", value="crash n1")
    lab.press("script", value=RIGHT)
    lab.press("script", value="at 400ms timeout n1")
    lab.press(lab.film.script.settings[0], value=3)
    assert len(lab.events) == 2  # the first one has fixed the start
    assert lab.card["answer"]["source"] == f"script = r'''\nat 300ms timeout {NEXT}\n'''"


def test_feedback_opens_the_run_where_it_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    """That is the author's moment, or where a trial passes its limit."""
    films = []
    monkeypatch.setattr(
        "k8sedu.stage.browser.embedding.page_part", lambda film: films.append(film) or ""
    )
    start = raft.simulate("at 0 timeout n1", duration="1s")
    question = LabQuestion(
        start, {"no crash": lambda run: Mistake("crashes", run.where("crash")[0])}
    )
    judge = question.checks()[0].expected
    judge.picture("at 420ms crash n3")
    film = films.pop()
    assert film.frames[film.start].time_us == 420_000
    assert "your line at 2 s never runs" in judge.fault("at 420ms crash n3; at 2s restart n3")
    too_few = "scale deployment/web --replicas=3"
    LabQuestion(make_cluster_rush()).checks()[0].expected.picture(too_few)
    film = films.pop()
    failure = make_cluster_rush().judge(too_few).failed_trial.failure
    assert film.start == film.step_at(failure.time_us) < len(film.frames) - 1


def test_the_feedback_page_has_the_run_and_the_students_value() -> None:
    """The page has a player, and repeats the question as the student has read it."""
    page = feedback.page(LEADER, grade_answers(LEADER, {"q1": "script = 'at 1 timeout n1'"}))
    assert 'class="k8sedu-film"' in page
    assert f"Make <code>{NEXT}</code> the leader" in page


def test_brute_force_misses_only_the_par() -> None:
    """A design that fails a trial passes neither check."""
    trials, par = (item.expected for item in LabQuestion(make_cluster_rush()).checks())
    script = "scale deployment/web --replicas={}"
    assert (trials.fault(script.format(12)), par.fault(script.format(7))) == ("", "")
    assert "misses the par" in par.fault(script.format(12))
    assert par.fault(script.format(3)) == "must pass the trials first"


def test_a_part_has_only_its_own_lab() -> None:
    """Other code without points is shared by all parts."""
    both = from_text(TEXT + "## Two\n" + TEXT[TEXT.index("```python q1") :].replace("q1", "q2"))
    labs = [cell.source for cell in part_of(both, ["q2"]).notebook.cells if cell.is_lab]
    assert labs == ['election.lab("q2", "script")']


def test_a_question_needs_a_run_and_checks() -> None:
    """The author reads what is expected."""
    with pytest.raises(CheckError, match="expected a Puzzle, or a run"):
        LabQuestion("at 0 timeout n1", {"any": bool})
    with pytest.raises(CheckError, match="has no checks"):
        LabQuestion(raft.simulate(duration="10ms"))


@pytest.mark.parametrize(
    ("call", "count"), [("lab.trace[-1].kind", 1), ("last_kind()", 1), ("size", 0)]
)
def test_release_names_a_test_that_reads_a_lab(call: str, count: int) -> None:
    """It may do so through a function. A lab that is only for exploring is no problem."""
    text = (
        "```python play locked\nfrom k8sedu import raft\ndef last_kind():\n"
        "    return lab.trace[-1].kind\nlab = raft.lab()\n```\n```python q1\nsize = 5\n```\n"
        f"```python q1-tests 1 point\ncheck('it', lambda: {call}, 5)\n```"
    )
    notes = list(describe_tests_of_labs(from_text(text)))
    assert [note[:31] for note in notes] == ["q1-tests reads the lab in `lab`"] * count
