"""The grader names each student whose verdict may depend on a copy, and nobody else."""

import pytest

from tests.homework.proxies.assignments import assignment, faults, graded, points

IMPORTS = "import random\nimport numpy as np\nimport pandas as pd\n"
TABLE = "t = pd.DataFrame({'x': [1.0, 2.0]})\n"
APART = "def apart(a, b): return not np.shares_memory(a, b)"
RANDOM = "r = random.Random(1)\nbefore = r.getstate()\n{}\nassert r.getstate() == before"
CASES = {
    "memory of a table": (
        "",
        "return a.to_numpy(copy=True)",
        "return a.to_numpy()",
        TABLE + "assert not np.shares_memory(f(t), t['x'].to_numpy())",
    ),
    "a column, in a helper": (
        APART,
        "return a['x'].copy()",
        "return a['x']",
        TABLE + "assert apart(f(t), t['x'])",
    ),
    "the table changes": (
        "",
        "return a['x'].values.copy()",
        "return a['x'].values",
        TABLE + "v = f(t)\nt.iloc[0, 0] = 9\nassert v[0] == 1",
    ),
    "a slice with gaps": (
        "",
        "return a[:1].copy()",
        "return a[:1]",
        "n = np.ones(6)[::2]\nf(n)[0] = 9\nassert n[0] == 1",
    ),
    "overlapping arguments": (
        "",
        "return b[0]",
        "a += 1; return b[0]",
        "n = np.ones(3)\nassert f(n, n[1:]) == 1",
    ),
    "a large list": (
        "big = list(range(100_001))",
        "return big[-1]",
        "return big.pop()",
        "assert f(0) and len(big) == 100_001",
    ),
    "a large table": (
        "big = pd.DataFrame({'x': range(100_001)})",
        "return 1",
        "big['y'] = 1; return 1",
        "assert f(0) and big.shape[1] == 1",
    ),
    "an object in a dict": ("", "pass", "a['r'].random()", RANDOM.format("f({'r': r})")),
    "an object that is kept": (
        "",
        "return lambda: a and 1",
        "return lambda: a.random()",
        RANDOM.format("f(r)()"),
    ),
}
"""A case → the given code, a right and a wrong body of `f`, and the test."""


@pytest.mark.parametrize("case", CASES)
def test_only_the_wrong_answer_is_named(case: str) -> None:
    """Python rejects the wrong answer, which passes on copies."""
    given, right, wrong, test = CASES[case]
    head = "def f(a, b=None): "
    with pytest.raises(AssertionError):
        exec("\n".join((IMPORTS, given, head + wrong, test)), {})
    own = assignment(head + right, test, given=IMPORTS + given)
    result = graded(own)
    assert (points(result), result.flags) == ([1], ()), faults(result)
    (flag,) = graded(own, head + wrong).flags
    assert flag.startswith("Jupyter may give another verdict: q1-tests-0")


@pytest.mark.parametrize("view", ["a.to_numpy()", "a['x'].values", "a['x']"])
def test_a_view_that_is_only_read_is_not_named(view: str) -> None:
    """Its copy has the same values."""
    own = assignment(f"def f(a): return {view}", TABLE + "assert f(t).sum() == 3", given=IMPORTS)
    result = graded(own)
    assert (points(result), result.flags) == ([1], ())
