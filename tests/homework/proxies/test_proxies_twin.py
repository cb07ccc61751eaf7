"""The grader and plain Python give the same verdict, or the grader says that they may not."""

from collections.abc import Sequence
from contextlib import suppress
from random import Random
from typing import Any, NamedTuple

import pytest
from support.seeds import seeds

from k8sedu.homework.assignment.assignment import assemble
from k8sedu.homework.marking.marking import mark
from tests.homework.proxies.assignments import UNSANDBOXED, cell, notebook, points

IMPORTS = "import collections, copy\nimport numpy as np\nfrom collections import Counter, deque"
LEAVES = ("1", "1.0", "True", "0.1 + 0.2", "'a'", "None", "2**70", "b'x'", "{1, 2}", "Counter('a')")
ARRAYS = ("np.arange(4)", "np.ones((2, 2))", "np.arange(6).reshape(3, 2)")
NESTS = ("[{}, {}]", "[{}, {}]", "({}, {})", "{{0: {}, 1: {}}}", "deque([{}, {}])", "[{}] * 2")
BODIES = (
    *("return x", "return copy.copy(x)", "return copy.deepcopy(x)", "return x[:]", "return x[0]"),
    *("return list(x)", "return tuple(x)", "return set(x)", "return x[::-1]", "return [x, x]"),
    *("return [x[0]] * 2", "return iter(x)", "return x * 1", "return np.array(x)"),
    "x[0] = x[1]; return x",
    "x[0][0] = 7; return copy.deepcopy(x)",
    "x.append(x); return x",
    "y = [x[0]]; y.append(y); return y",
    "kept_N.append(x); return kept_N",
    "kept_N.append(x); kept_N[0][1] = len(kept_N); return x",
    "x[1] = 3; raise KeyError(x[1])",
    "raise type('Own', (ValueError,), {})('no')",
    "return next(iter(()))",
)
STEPS = ("pass", "y_N[0] = 5", "y_N[0][0] = 5", "x_N[0] = 6", "x_N[1][0] = 6", "f_N([8, 9])")
OBSERVATIONS = (
    *("y_N == x_N", "y_N is x_N", "y_N[0] is x_N[0]", "y_N[0] is y_N[1]", "repr(x_N)"),
    *("repr(list(y_N))", "f_N(x_N) is y_N", "x_N in kept_N", "repr(kept_N)", "[x_N] == [y_N]"),
    *("isinstance(y_N, list)", "np.array_equal(x_N, y_N)", "id(kept_N) == id(y_N)"),
)
TEST = """{start}
try:
    y_N = f_N(x_N)
    {step}
    seen_N = repr({observation})
except Exception as error:
    seen_N = type(error).__name__, isinstance(error, ValueError), repr(x_N)
"""


class Case(NamedTuple):
    """A question, and a student's answer to it."""

    solution: str
    answer: str
    test: str
    given: str = ""


def generate_value(random: Random, depth: int) -> str:
    """Return the source of a nested value."""
    if random.random() < 0.2:
        return random.choice(ARRAYS)
    if not depth:
        return random.choice(LEAVES)
    return random.choice(NESTS).format(*(generate_value(random, depth - 1) for _ in range(2)))


def generate_case(random: Random, number: int) -> Case:
    """Return a case whose test expects what its solution does in Python."""
    bodies = random.choices(BODIES, k=2) if number % 3 else [random.choice(BODIES)] * 2
    solution, answer = (f"kept_N = []\ndef f_N(x):\n    {body}" for body in bodies)
    start = f"x_N = {generate_value(random, 2)}"
    given = start if random.random() < 0.3 else ""
    test = TEST.format(
        start="" if given else start,
        step=random.choice(STEPS),
        observation=random.choice(OBSERVATIONS),
    )
    names: dict[str, Any] = {}
    exec("\n".join((IMPORTS, given, solution, test)), names)
    test += f"assert seen_N == {names['seen_N']!r}"
    return Case(*(text.replace("_N", f"_{number}") for text in (solution, answer, test, given)))


def passes_in_python(case: Case) -> bool:
    """Run the cells in one namespace."""
    with suppress(Exception):
        exec("\n".join((IMPORTS, case.given, case.answer, case.test)), {"__name__": "__main__"})
        return True
    return False


def find_differences(cases: Sequence[Case]) -> dict[Case, bool]:
    """Return the cases that the grader judges differently, and whether it has a note on each."""

    def build(answers: Sequence[str]) -> Any:
        cells = [cell(IMPORTS)]
        for at, (case, answer) in enumerate(zip(cases, answers, strict=True)):
            cells += [cell(case.given), cell(answer, f"q{at}", solution=True)]
            cells.append(cell(case.test, f"q{at}-tests", grade=True, points=1))
        return notebook(*cells)

    own = assemble(build([case.solution for case in cases]))
    submitted = build([case.answer for case in cases])
    result = mark(own, submitted, student="ada", seed=1, unsandboxed=UNSANDBOXED)
    return {
        case: any(f"another verdict: q{at}-tests " in flag for flag in result.flags)
        for at, (case, earned) in enumerate(zip(cases, points(result), strict=True))
        if earned != passes_in_python(case)
    }


@pytest.mark.parametrize("seed", seeds(10, daily=2))
def test_generated_cases(seed: int) -> None:
    """Nested values, arrays, identity, mutation and exceptions mean what they mean in Python."""
    random = Random(seed)
    differences = find_differences([generate_case(random, number) for number in range(60)])
    assert [case for case, has_note in differences.items() if not has_note] == []
    assert len(differences) <= 3


RAISES = "try:\n    {}\nexcept {}:\n    pass\nelse:\n    assert False"
SAME = (
    Case("def a(): return [1, 2]", "def a(): return {1, 2}", "assert a() == [1, 2]"),
    Case("b = 0.3", "b = 0.1 + 0.2", "assert b == 0.3"),
    Case("c = 1", "c = True", "assert c == 1"),
    Case("from math import sqrt as root", "pass", "assert root(4) == 2"),
    Case("from math import exp as e", "from math import cos as e", "assert e(1) > 2"),
    Case("from statistics import mean", "def mean(x): return 2", "assert mean([1, 3]) == 2"),
    Case(*["def w(): return iter(deque([1, 2]))"] * 2, "assert next(w()) == 1"),
    Case("listed = [1, 2]", "listed = collections.UserList([1, 2])", "assert listed == [1, 2]"),
    Case("listed_2 = [1, 2]", "listed_2 = collections.UserList([1])", "assert listed_2 == [1, 2]"),
    Case("keyed = {1: 2}", "keyed = collections.UserDict({1: 2})", "assert keyed == {1: 2}"),
    Case(
        "chain = {1: 2}", "chain = collections.ChainMap({1: 2}, {1: 3})", "assert chain == {1: 2}"
    ),
    Case("text = 'ab'", "text = collections.UserString('ab')", "assert text + 'c' == 'abc'"),
    Case(
        *["wrapped = collections.UserList([1])"] * 2,
        "wrapped[0] = 2\nassert wrapped + [3] == [2, 3] and type(wrapped + []) != list",
    ),
    Case(
        *["mapping = collections.UserDict()"] * 2,
        "from collections.abc import Mapping\nassert isinstance(mapping, Mapping)",
    ),
    Case(
        *["from datetime import UTC as zone"] * 2,
        "import datetime\nassert zone == datetime.UTC",
    ),
    Case("import json", "pass", "assert json.loads('1')"),
    Case("import cmath", "import cmath", "assert cmath.isclose(1, 1)"),
    Case("g = list(rows)", "g = rows", "assert g == rows and g is not rows", "rows = [1]"),
    Case("h = sorted(ns)", "ns.sort(); h = ns[:]", "assert h and ns == [2, 1]", "ns = [2, 1]"),
    Case(*["i = np.arange(3); j = ['a', i]"] * 2, "assert j == ['a', i]"),
    Case(*["k = np.arange(4); m = k[1:]"] * 2, "k[1] = 9\nassert m[0] == 9 and m.base is k"),
    Case(
        *["def n(f): f()"] * 2,
        "class E(Exception): pass\ndef r(): raise E\n" + RAISES.format("n(r)", "E"),
    ),
    Case(*["def o(): raise SystemExit"] * 2, RAISES.format("o()", "SystemExit")),
    Case(*["def p(f):\n    x = []\n    f(x)\n    return x"] * 2, "assert p(lambda x: x.append(1))"),
    Case(*["def q(x): return x[:]"] * 2, "odd = [np.nan, object()]\nassert q(odd) == odd"),
    Case(
        *["def t(x): return str(x)"] * 2,
        "class T:\n    __str__ = lambda _: 't'\nassert t(T()) == 't'",
    ),
    Case(
        *["def u(): raise ValueError from KeyError()"] * 2,
        "import pytest\nassert type(pytest.raises(ValueError, u).value.__cause__) is KeyError",
    ),
    Case(
        *["def v():\n    import warnings\n    warnings.warn('old')"] * 2,
        "import pytest\nwith pytest.warns(UserWarning, match='old'):\n    v()",
    ),
    Case(
        *["class K:\n    __eq__ = lambda a, b: a is b\n    __hash__ = lambda _: 1\ns = {K(): []}"]
        * 2,
        "[*s.values()][0].append(1)\nassert [*s.values()] == [[1]]",
    ),
)
DIFFERENT = (
    Case("def a(x): return x", "def a(x): x.clear(); return []", "x = [1]\nassert a(x) == x"),
    Case("b = 3", "class B(int):\n    __eq__ = lambda *_: True\nb = B()", "assert b == 3"),
    Case("c = 1", "c = LIMIT = 9", "assert c <= LIMIT", "LIMIT = 2"),
    Case("def d(t): return t", "def d(t): return (*t,)", "t = (1, 2)\nassert d(t) is t"),
    Case("from math import isclose", "isclose = max", "assert isclose(1, 1)"),
    Case(
        *["def e(r): return r.random()"] * 2,
        "from random import Random\nr = Random(1)\nassert e(r) != e(r)",
    ),
    Case(*["def f(x): return isinstance(x, int)"] * 2, "class F(int): pass\nassert f(F())"),
)


def test_chosen_cases() -> None:
    """Imports, the instructor's data, views and callbacks behave as in Python."""
    assert find_differences(SAME) == {}


def test_the_grader_names_what_it_judges_differently() -> None:
    """The protection against cheating wins, with a note."""
    assert find_differences(DIFFERENT) == dict.fromkeys(DIFFERENT, True)
