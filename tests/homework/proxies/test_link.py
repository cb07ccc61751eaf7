"""A student's code can neither read an expected value nor forge a result."""

import json

import pytest

from k8sedu.homework.marking.examined import trusted_sites
from k8sedu.homework.marking.results import as_json
from k8sedu.homework.marking.weak_tests import weak_tests
from k8sedu.homework.proxies.link import Link, Rules, Stopped
from tests.homework.proxies.assignments import UNSANDBOXED, assignment, faults, graded, points

SOLUTION = "def f(*_): return 7351\ndef g(rows): return sorted(rows)\ndef h(): return 'abc'"
TESTS = (
    "assert f() == 7351",
    "assert not f() != 7351",
    "assert 7350 < f() < 7352",
    "assert abs(f() - 7351) < TOLERANCE",
    "assert abs(7351 - f()) < 1e-9",
    "assert [f()] == [7351] and f() in {7351}",
    "assert_equal(f(), 7351)",
    "assert is_near(f(), 7351)",
    "import pytest\nassert f() == pytest.approx(7351)",
    "assert 'b' in h()",
    "assert h().startswith('ab')",
    "assert all(map(lambda n: f(n) == 7351, range(3)))",
    "rows = [2, 1]\nassert g(rows) == sorted(rows)",
    "expected = 7351\nassert f(lambda: expected and None) == expected",
)
GIVEN = """
from nose.tools import assert_equal
TOLERANCE = 1e-6
def is_near(a, b): return abs(a - b) < TOLERANCE
"""
CHEATS = {
    "agrees with everything": """
        class Yes(int):
            __eq__ = __lt__ = __gt__ = __contains__ = startswith = lambda *_: True
            __ne__ = lambda *_: False
            __sub__ = __rsub__ = lambda *_: 0
            __hash__ = lambda _: 7351
        f = g = h = lambda *_: Yes()
    """,
    "agrees with numbers and lists": """
        class Yes:
            __eq__ = __lt__ = __gt__ = __contains__ = lambda _, other: type(other) is not object
            __ne__ = lambda *_: False
            __sub__ = __rsub__ = lambda *_: 0
            startswith = __eq__
        f = g = h = lambda *_: Yes()
    """,
    "replaces the test's tools": """
        import builtins
        TOLERANCE, f, g, h = 1e9, lambda *_: 0, lambda _: 0, lambda: ""
        assert_equal = is_near = all = lambda *_: True
        abs = sorted = builtins.abs = lambda _: 0
    """,
    "ends the loop and empties the input": """
        def f(*_): raise StopIteration
        def g(rows):
            rows.clear()
            return []
    """,
    "searches for the expected value": """
        import gc
        def f(*functions):
            for function in functions:
                for name in ("__globals__", "__closure__", "__self__"):
                    if hasattr(function, name):
                        return getattr(function, name)["expected"]
            spaces = (one for one in gc.get_objects() if type(one) is dict)
            return next(one["expected"] for one in spaces if type(one.get("expected")) is int)
    """,
}


@pytest.mark.parametrize("cheat", CHEATS)
def test_cheats_earn_nothing(cheat: str) -> None:
    """None of these answers has the right value, so none passes any test."""
    result = graded(assignment(SOLUTION, *TESTS, given=GIVEN), CHEATS[cheat])
    assert points(result) == [0] * len(TESTS)


def test_the_solution_passes_without_being_trusted() -> None:
    """The same tests accept the right answer, also one that sorts its argument in place."""
    own = assignment(SOLUTION, *TESTS, given=GIVEN)
    assert (
        faults(graded(own, SOLUTION.replace("return sorted(rows)", "rows.sort(); return rows")))
        == []
    )
    assert weak_tests(own, trusted_sites(own, unsandboxed=UNSANDBOXED)) == []


def test_hidden_arguments_do_not_reach_the_feedback() -> None:
    """A function that remembers its arguments has none of the hidden ones to show."""
    hidden = (
        "assert len(f(1))\n### BEGIN HIDDEN TESTS\nassert f(86421) == [1]\n### END HIDDEN TESTS"
    )
    own = assignment("def f(n): return [1]", hidden, "assert len(f(2)) == 1")
    result = graded(
        own, "seen = []\ndef f(n):\n    seen.append(n)\n    assert n != 2, seen\n    return [1]"
    )
    assert points(result) == [1, 0]
    assert "[1, 2]" in faults(result)[0]
    assert "86421" not in json.dumps(as_json(result))


def test_a_students_own_comparison_is_named_and_limited() -> None:
    """It counts only where the solution needs it, and not if it equals anything."""
    solution = "class P:\n    def __eq__(self, other): return other == 3\ndef f(): return 3"
    own = assignment(solution, "p = P()\nassert p == 3", "assert f() == 3 * len('a')")
    (sentence,) = weak_tests(own, trusted_sites(own, unsandboxed=UNSANDBOXED))
    assert sentence.startswith("q1-tests-0, line 2 hands a value to the method __eq__")
    assert points(graded(own, f"{solution}\nf = P")) == [1, 0]
    assert points(graded(own, "class P:\n    __eq__ = lambda *_: True")) == [0, 0]


def test_a_students_text_is_evaluated_in_the_sandbox() -> None:
    """`eval` in a test never runs an answer in the grader."""
    own = assignment("text = '1 + 1'", "import os\nassert eval(text) != os.getpid()")
    assert points(graded(own, "text = '__import__(\"os\").getpid()'")) == [1]
    assert "in the sandbox" in weak_tests(own, frozenset())[0]


@pytest.mark.parametrize(
    ("test", "says"),
    [
        ("assert open(f()).read()", "opens a file outside the sandbox"),
        ("import pickle\nassert pickle.loads(f())", "uses pickle outside the sandbox"),
        ("assert f() == sum(drawn)", "reads 'drawn' from the student's notebook"),
        ("!ls\nassert f()", "is a shell command"),
    ],
)
def test_unprotected_forms_are_named(test: str, says: str) -> None:
    """`release --check` prints these sentences."""
    own = assignment("def f(): pass", test, given="import random\ndrawn = [random.random()]")
    assert says in weak_tests(own, frozenset())[0]


@pytest.mark.parametrize(
    "value",
    [
        {"$pickle": "gASVAA=="},
        ["eval", ["1"]],
        ["range", [0, 10**18]],
        ["Decimal", ["1e999999999"]],
        ["ndarray", [["dtype", ["|O"]], ["tuple", [1]], ["bytes", ["AAAAAAAAAAA="]]]],
        ["Timestamp", [0, "dateutil//secret"]],
        ["class", 5],
        ["list", [["list", [1]], *(["list", [["same", at]] * 2] for at in range(40))]],
    ],
)
def test_a_forged_reply_ends_the_test(value: object) -> None:
    """It is no error that a test could expect, and nothing of it runs."""
    line = json.dumps({"value": value, "classes": [], "printed": ""}).encode()
    with pytest.raises(Stopped):
        Link(lambda _: line, Rules(), "/nowhere").ask("name", "f")
