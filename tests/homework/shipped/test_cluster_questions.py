"""What holds for every question on Kubernetes and resource managers."""

import re
from random import Random

import pytest
from support.answer_mutants import failed_checks, surviving_mutants

from k8sedu import borg
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.checking import Claim, intercepting_checks
from k8sedu.homework.assignment.judging import plain
from k8sedu.homework.reports.release import make_student_notebook
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find, translation
from k8sedu.language import using_language

NAMES = ("services", "scheduler", "managers")
EXAMINED = {
    "services": ("q1a", "q2a", "q3a", "q3b", "q3c"),
    "scheduler": ("q1a", "q1b", "q2a", "q2b", "q2c", "q3a"),
    "managers": ("q2a", "q3a", "q3b", "q4a", "q4b"),
    "pods": ("q3",),
    "scaling": ("q4a",),
    "workloads": ("q1a", "q1b"),
}
DRAWN = {
    "services": {"q1a", "q1b", "q2a", "q2b", "q3a", "q3b", "q3c"},
    "scheduler": {"q1a", "q1b", "q1c", "q2a", "q2b", "q2c", "q3a", "q3b", "q3c"},
    "managers": {"q1", "q2a", "q2b", "q3a", "q3b", "q3c", "q4a", "q4b"},
}
EQUIVALENT_MUTANTS = {
    # One MiB to spare is right, too.
    "pods": {"q3: needed = f'{round(1.03 + memory)}Mi'"},
    # The mean is rounded down, too, and a fraction of the weight 1 cannot change it.
    "scheduler": {"q2b: shares = [(1, 100 * (cpu_used + pod['cpu']) / cpu)]"},
    # A job needs at least one core, and `-p` has at most one address.
    "managers": {
        "q3b: left = grants.get(user, {}).get(str(priority), -1) - used.get((user, priority), 0)",
        "q4a: address = address[-1] if address else '0.0.0.0'",
    },
}
ANY_KEY = """
def reasons(pod, node, exact=reasons):
    missing = {k: v for k, v in pod["nodeSelector"].items() if v not in node["labels"].values()}
    return exact(pod | {"nodeSelector": missing}, node)
"""
ANY_APP = """
import re
any_app = "matchExpressions: [{key: app, operator: Exists}]"
repaired = re.sub("matchLabels:[^:]*: .*-cache", any_app, repaired)
"""
OWN_APP = """
import re
apps = [given["q3c"]["app"], given["q3c"]["cache"]]
both = f"matchExpressions: [{{key: app, operator: In, values: {apps}}}]"
repaired = re.sub("matchLabels:[^:]*: .*-cache", both, repaired)
"""
NO_VALUE = """
def reasons(pod, node, exact=reasons):
    return exact(pod | {"tolerations": [{"value": None} | one for one in pod["tolerations"]]}, node)
"""
SUGGESTED = re.compile(r"`((?:\w+,? = |print\(|given\[|\w+\.[a-z][\w.]*\()[^`]*)`")


@pytest.mark.parametrize("name", NAMES)
def test_every_suggested_call_runs_as_written(name: str) -> None:
    """Both languages suggest the same code, which needs nothing but the setup cell."""
    english, chinese = (load(translation(find(name), language)) for language in ("en", "zh"))
    calls, translated = (
        SUGGESTED.findall("".join(one.source for one in own.notebook.cells if one.kind != "code"))
        for own in (english, chinese)
    )
    assert set(calls) == set(translated) != set()
    exec("\n".join(calls), english.namespace(student="ada", seed=3))


def test_every_student_s_borg_run_has_a_task_that_waited() -> None:
    """The written question asks for one, and many seeds have none."""
    draw = load(find("managers")).namespace(student="ada", seed=0)["draw"]
    for seed in {draw(Random(student))["run"] for student in range(200)}:
        assert borg.simulate(seed=seed, frames=False, duration="6s").where("refuse")


@pytest.mark.parametrize("name", EXAMINED)
def test_a_visible_test_is_one_call(name: str) -> None:
    """So no line of a student's notebook computes an answer."""
    cells = make_student_notebook(load(find(name)), student="ada", seed=3)["cells"]
    tests = ["".join(cell["source"]) for cell in cells if cell["id"].endswith("-tests")]
    assert tests
    assert [test for test in tests if not re.fullmatch(r"check\(.*\)\nearned\(.*\)", test)] == []


@pytest.mark.parametrize("name", EXAMINED)
def test_pictures_show_the_student_s_parameters_in_the_notebook_s_language(name: str) -> None:
    """Only the cell of the scorer is the same for everyone."""
    assignment = load(find(name))
    sources = [one.source for one in assignment.notebook.cells if one.source.startswith("pictures")]
    students = [assignment.namespace(student="ada", seed=seed) for seed in (1, 2, 3, 4)]
    assert len(sources) >= (5 if name in NAMES else 3)
    for source in sources:
        with using_language("zh"):
            pictures = (eval(source, names) for names in students)
            first = next(pictures)
            assert not first.title.isascii()
            assert any(other.svg() != first.svg() for other in pictures) or "whole_cell" in source


@pytest.mark.parametrize("name", DRAWN)
def test_misconceptions_can_be_drawn(name: str) -> None:
    """Feedback would silently leave out a picture that fails."""
    assignment = load(find(name))
    setup = assignment.namespace(student="ada", seed=3)
    tests = {question.id: question.tests for question in assignment.questions}
    questions = set()
    for answers, _ in wrong_answers(find(name))["MISCONCEPTIONS"].values():
        [(question, answer)] = answers.items()
        claims: list[Claim] = []
        with intercepting_checks(claims.append):
            exec(f"{answer}\n{tests[question][0].source}", dict(setup))
        results = ((claim.judge, plain(claim.call())) for claim in claims)
        judge, value = next((judge, value) for judge, value in results if judge.fault(value))
        if judge.picture(judge.excerpt(value)):
            questions.add(question)
    assert questions == DRAWN[name]


@pytest.mark.parametrize(
    ("question", "change", "label"),
    [
        ("q1a", ANY_KEY, "the node selector"),
        ("q3c", ANY_APP, "the rules hold after the cache has moved"),
        ("q3c", OWN_APP, "the rules hold after the cache has moved"),
        ("q1a", NO_VALUE, "tolerations with Equal"),
    ],
    ids=["any key", "any app", "own app", "no value"],
)
def test_a_rule_that_nearly_matches_fails(question: str, change: str, label: str) -> None:
    """The clusters contain labels and Pods that only resemble the right ones."""
    assignment = load(find("scheduler"))
    [reference] = (one.source for one in assignment.notebook.cells if one.grade_id == question)
    assert label in failed_checks(assignment, question, reference + change)


@pytest.mark.nightly
@pytest.mark.parametrize("name", EXAMINED)
def test_every_mutant_that_changes_a_result_loses_points(name: str) -> None:
    """The scorer is left out, because many different ones are right."""
    survivors = surviving_mutants(load(find(name)), *EXAMINED[name])
    assert survivors == EQUIVALENT_MUTANTS.get(name, set())
